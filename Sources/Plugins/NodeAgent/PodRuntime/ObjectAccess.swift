package import AgentCore
package import Basics
package import GateCalls
import Kinds
package import Logging
package import Objects
package import Store
import Views

/// The agent's reads and writes of single objects.
package struct ObjectAccess: Sendable {
    package enum WriteResult: Sendable {
        case written(Object)
        /// Somebody else wrote first; nil if the object is gone.
        case conflict(Object?)
        case failed(StoreError)
    }

    package let store: any Store
    package let gate: GateCaller?
    package var log: Logger = .silent
    private var memory: (known: SavedPods, uid: String)?

    package init(store: any Store, gate: GateCaller? = nil, log: Logger = .silent) {
        self.gate = gate
        self.store = store
        self.log = log
    }
    /// Writes are retried, so each distinct failure is logged once.
    private let logged: Locked<Set<String>> = Locked([])

    private func failed(_ object: Object, _ error: StoreError) -> WriteResult {
        let line: String = "cannot write \(object.key.readable): \(error.message)"
        let isNew: Bool = logged.withLock { logged in
            if logged.count > 1_000 { logged = [] }
            return logged.insert(line).inserted
        }
        if isNew { log.warning(line) }
        return WriteResult.failed(error)
    }

    /// An access whose reads are kept for the pod, and are repeated while no server answers.
    package func remembering(in known: SavedPods, for uid: String) -> ObjectAccess {
        var access: ObjectAccess = self
        access.memory = (known, uid)
        return access
    }

    private func read(_ range: KeyRange) async throws(StoreError) -> [KeyValue] {
        guard let memory else { return try await store.range(RangeRequest(range)).keyValues }
        return try await memory.known.read(range, from: store, for: memory.uid)
    }

    package func get(_ key: Bytes) async throws(StoreError) -> Object? {
        guard let found = try await read(.key(key)).first else { return nil }
        do {
            return try Object.decode(found)
        } catch {
            throw StoreError(.corrupt, "\(error)")
        }
    }

    package func require(_ kind: ResourceKind, namespace: String, name: String)
        async throws(RuntimeError)
        -> Object
    {
        do {
            if let object = try await get(kind.key(namespace: namespace, name: name)) {
                return object
            }
        } catch {
            throw RuntimeError(
                "Unavailable", "cannot read \(kind.kind) \"\(name)\": \(error.message)")
        }
        throw RuntimeError("NotFound", "\(kind.kind) \"\(name)\" not found")
    }

    /// The API server's Service, and with service links those of the pod's namespace.
    package func services(for pod: Object) async throws(StoreError) -> [Object] {
        let hasLinks: Bool = CoreV1.Pod(pod).spec.enableServiceLinks != false
        var services: [Object] = []
        if !hasLinks || pod.namespace != "default",
            let api = try await get(
                ResourceKind.service.key(namespace: "default", name: "kubernetes"))
        {
            services.append(api)
        }
        guard hasLinks else { return services }
        let stored: [KeyValue] = try await read(
            ResourceKind.service.prefix(namespace: pod.namespace))
        return services + stored.compactMap { try? Object.decode($0) }
    }

    /// Writes the object if it still is the one that was read; `revision` 0 creates it.
    package func put(_ object: Object, lease: Int64 = 0) async -> WriteResult {
        let key = object.key
        let request = CommitRequest(
            guards: [.modRevision(key: key, equals: object.revision)],
            mutations: [.put(key: key, value: object.encodeStored(), lease: lease)])
        do {
            return try await outcome(store.commit(request), object)
        } catch {
            return failed(object, error)
        }
    }

    /// As `put`, for a pod of which only the status has changed.
    package func putStatus(_ pod: Object) async -> WriteResult {
        do {
            guard let response = try await gate?.setStatus(of: pod) else { return await put(pod) }
            return try await outcome(response, pod)
        } catch {
            return failed(pod, error)
        }
    }

    private func outcome(
        _ response: CommitResponse, _ object: Object
    ) async throws(StoreError) -> WriteResult {
        guard case .committed(let first, _) = response else {
            return .conflict(try await get(object.key))
        }
        var written: Object = object
        written.revision = first
        return .written(written)
    }

    /// Changes an object as it now stands, and starts over if somebody else writes first.
    package func edit(
        _ kind: ResourceKind, namespace: String = "", name: String, ifMissing blank: Object? = nil,
        _ change: (inout Object) -> Void
    ) async throws {
        var stored: Object? = try await get(kind.key(namespace: namespace, name: name))
        for _ in 0..<10 {
            guard var object: Object = stored ?? blank else {
                throw RuntimeError("NotFound", "\(kind.kind) \"\(name)\" not found")
            }
            change(&object)
            if object == stored { return }
            switch await put(object) {
            case .written: return
            case .conflict(let newer): stored = newer
            case .failed(let error): throw error
            }
        }
        throw RuntimeError("Conflict", "\(kind.kind) \"\(name)\" keeps changing")
    }

    package func delete(_ object: Object) async -> WriteResult {
        let key = object.key
        let request = CommitRequest(
            guards: [.modRevision(key: key, equals: object.revision)],
            mutations: [.delete(key: key)])
        do {
            switch try await store.commit(request) {
            case .committed: return .written(object)
            case .guardFailed: return .conflict(try await get(key))
            }
        } catch {
            return failed(object, error)
        }
    }

    /// Those of the references that exist.
    package func sources(
        _ references: [ConfigSources.Reference], namespace: String
    ) async throws(StoreError) -> ConfigSources {
        var sources = ConfigSources()
        for reference in references {
            let kind = reference.kind == .configMap ? ResourceKind.configMap : ResourceKind.secret
            let key = kind.key(namespace: namespace, name: reference.name)
            sources.objects[reference] = try await get(key)
        }
        return sources
    }
}
