import Basics
import Diagnosis
import Documents
import GatewayKinds
import Host
import Kinds
import ObjectCache
import Objects
import Store
import Views

/// Fills a view with what the caller may read at one revision. Findings from it therefore tell
/// nothing that the caller could not have worked out.
struct ViewLoader {
    private static let bytesMax: Int = 512 << 20
    private static let threadsMax: Int = 4
    private static let podsPerThreadMin: Int = 250
    private static let calleesMax: Int = 4
    private static let namesakesMax: Int = 8
    private static let namespacesSearchedMax: Int = 100
    /// Routes and webhooks refer to these across namespaces.
    private static let sharedKinds: [ResourceKind] = [.service, .ingress] + GatewayAPI.kinds

    let readable: ReadablePast
    let revision: Int64
    private var bytes: Int = 0
    var view: DiagnosisView
    /// The kinds that the caller may not list.
    private(set) var denied: [ResourceKind] = []
    /// By kind, the first value that cannot be decoded.
    private(set) var damaged: [ResourceKind: String] = [:]

    init(_ readable: ReadablePast, at revision: Int64, now: WallTime) {
        (self.readable, self.revision, view) = (readable, revision, DiagnosisView(now: now))
    }

    /// Loads a namespace with the cluster-wide objects or, for an empty name, everything.
    /// - Parameters:
    ///   - pods: all of that scope at the revision, if the cache has given them.
    ///   - staysInside: leaves out the Services and routes of other namespaces.
    mutating func load(
        _ namespace: String, pods: [CachedObject]?, without omitted: [ResourceKind] = [],
        staysInside: Bool = false
    ) async throws(APIError) {
        let served = Set(Kinds.all.map { ObjectID($0).kind }).subtracting(omitted)
        var decoding: [Task<[Object], any Error>]?
        let mayDefer: Bool = !namespace.isEmpty && readable.past.index != nil
        for kind in DiagnosisView.kinds where served.contains(kind) {
            let (whole, own) = (ObjectID(kind), ObjectID(kind, namespace))
            if !kind.isNamespaced || !staysInside && Self.sharedKinds.contains(kind),
                try await readable.mayRead(whole, at: revision)
            {
                if mayDefer, Self.deferredKinds.contains(kind) {
                    view.startDeferring(kind)
                } else {
                    try await load(whole)
                }
            } else if try await !readable.mayRead(own, at: revision) {
                denied.append(kind)
            } else if kind == .pod, let pods, pods.allSatisfy({ $0.isValid }) {
                try charge(pods.reduce(0) { $0 + $1.valueBytes })
                decoding = Self.startDecoding(pods)
            } else if kind == .endpointSlice, namespace.isEmpty {
                // Slices grow with the pods, and matter only to a Service without a selector.
                let manual = view.all(.service).filter { CoreV1.Service($0).spec.selector.isEmpty }
                for home in Set(manual.map(\.namespace)) { try await load(ObjectID(kind, home)) }
            } else {
                try await load(own)
            }
        }
        if let decoding {
            var all: [Object] = []
            for task in decoding {
                do { all += try await task.value } catch { throw .internalError("\(error)") }
            }
            view.load(.pod, in: namespace, all)
        }
        if mayDefer { try await loadNeighbours(of: namespace) }
    }

    /// Decoding the pods is the largest part of a call, so it runs beside the reads of the store.
    private static func startDecoding(_ pods: [CachedObject]) -> [Task<[Object], any Error>] {
        let share = max(podsPerThreadMin, pods.count / threadsMax + 1)
        return stride(from: 0, to: pods.count, by: share).map { start in
            let part = pods[start...].prefix(share)
            return Task { try await onThread { part.compactMap { $0.unmanagedObject } } }
        }
    }

    /// For an object that the caller may get but not list.
    mutating func add(_ id: ObjectID) async throws(APIError) {
        guard !view.isLoaded(id.kind, in: id.namespace) else { return }
        for object in try await readable.objects(id, at: revision) { view.insert(object) }
    }

    /// Adds the pods and policies behind the Services of other namespaces that do not answer.
    /// Returns whether there are any.
    mutating func addCallees() async throws(APIError) -> Bool {
        var callees: [String]
        repeat { callees = view.unloadedCallees } while try await loadMissed()
        // Their pods may be what the routes of any namespace lead to.
        for kind in callees.isEmpty ? [] : Self.deferredKinds { try await loadRest(of: kind) }
        for namespace in callees.prefix(Self.calleesMax) {
            for kind in CauseSearch.workloadKinds + [.networkPolicy] {
                let list = ObjectID(kind, namespace)
                if try await readable.mayRead(list, at: revision) { try await load(list) }
            }
        }
        return !callees.isEmpty
    }

    /// The objects of other namespaces that have the kind and name of one that a finding misses.
    func namesakes(for findings: [Finding]) async throws(APIError) -> [Object] {
        let missing: [ObjectID] = findings.flatMap(\.sources).filter {
            !$0.namespace.isEmpty && view.lacks($0) && !view.isLoaded($0.kind)
        }
        guard !missing.isEmpty else { return [] }
        let homes: [String] = try await firstNamespaces()
        var result: [Object] = []
        for id in missing.prefix(Self.namesakesMax) {
            let others: [ObjectID] = homes.map { ObjectID(id.kind, $0, id.name) }
            let present = try await readable.past.existing(others.map(\.key), at: revision)
            for other in others where present.contains(other.key) {
                guard let value = try await readable.past.value(other.key, at: revision),
                    try await readable.mayRead(other, at: revision),
                    let object = try? ReadablePast.examined(value, id.kind)
                else { continue }
                result.append(object)
                break
            }
        }
        return result
    }

    private func firstNamespaces() async throws(APIError) -> [String] {
        guard view.defers(.namespace) else {
            return view.all(.namespace).prefix(Self.namespacesSearchedMax).map(\.name)
        }
        return try await readable.past.keys(
            in: ResourceKind.namespace.prefix(), at: revision,
            limit: Int64(Self.namespacesSearchedMax)
        ).compactMap { ResourceKind.parse(key: $0)?.name }
    }

    mutating func load(_ list: ObjectID) async throws(APIError) {
        let found: [Object] = try await read(
            list.kind, in: list.kind.prefix(namespace: list.namespace))
        guard damaged[list.kind] != nil else {
            return view.load(list.kind, in: list.namespace, found)
        }
        // What cannot be read must not count as missing.
        for object in found { view.insert(object) }
    }

    mutating func read(
        _ kind: ResourceKind, in keys: KeyRange, where isWanted: (KeyValue) -> Bool = { _ in true }
    ) async throws(APIError) -> [Object] {
        let past: Past = readable.past
        var found: [Object] = []
        try await past.scan(RangeRequest(keys, revision: revision)) {
            (value: KeyValue) throws(APIError) in
            guard isWanted(value) else { return }
            try charge(value.value.count)
            do throws(APIError) {
                if let object = try ReadablePast.examined(value, kind) { found.append(object) }
            } catch {
                damaged[kind] = damaged[kind] ?? error.message
            }
        }
        return found
    }

    private mutating func charge(_ size: Int) throws(APIError) {
        bytes += size
        guard bytes > Self.bytesMax else { return }
        throw .tooLarge(
            "the objects to examine exceed \(Self.bytesMax >> 20) MiB; ask about one namespace"
        )
    }
}

/// Runs a long computation so that it holds up no other request.
func offThePool<Value: Sendable>(_ body: @escaping @Sendable () -> Value) async throws(APIError)
    -> Value
{
    do { return try await onThread(body) } catch { throw .internalError("\(error)") }
}
