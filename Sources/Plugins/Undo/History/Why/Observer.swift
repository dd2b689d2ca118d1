import Basics
import Diagnosis
import Documents
import Identity
import Kinds
import NetworkFaults
import Objects
import Rewinding
import Store
import Views

/// Adds to a view what proxies, agents and operators have seen, and fetches the logs of findings.
struct Observer {
    private static let podsPerNodeMax: Int = 256
    private static let customBytesMax: Int = 64 << 20
    private static let logsMax: Int = 20

    private let request: HistoryRequest
    private let readable: ReadablePast
    private let revision: Int64
    /// Nil for a question about the past, of which nodes know nothing.
    private let queries: (any NodeQueries)?
    /// The names of those that are ready and not simulated.
    private var realNodes: Set<String> = []
    /// What could not be observed.
    private(set) var notes: [String] = []
    private(set) var unchecked: [String] = []

    init(_ request: HistoryRequest, _ readable: ReadablePast, at revision: Int64, isPast: Bool) {
        (self.request, self.readable, self.revision) = (request, readable, revision)
        queries = isPast ? nil : request.nodeQueries
    }

    mutating func completing(_ loaded: DiagnosisView, in namespace: String) async throws(APIError)
        -> DiagnosisView
    {
        var view = loaded
        // A caller need not read Nodes: the rules use only what these say of the view's objects.
        let nodes = try await nodes(of: view).map { CoreV1.Node($0) }
        let lists = nodes.map { FaultList(.routes, on: $0) }
        view.observations.routes = lists.flatMap(\.faults)
        if lists.contains(where: { $0.omitted > 0 }) {
            notes.append("more routes fail in this cluster than its proxies can report")
        }
        let lookups = nodes.map { FaultList(.lookups, on: $0) }
        view.observations.lookups = lookups.flatMap(\.faults)
        if lookups.contains(where: { $0.omitted > 0 }) {
            notes.append("more lookups fail in this cluster than its DNS servers can report")
        }
        realNodes = Self.names(ofReal: nodes)
        view.observations.pods = try await observePods(of: view)
        try await addCustomResources(in: namespace, to: &view)
        return view
    }

    /// For a view that has got the pods of further namespaces.
    mutating func addNodes(of view: DiagnosisView) async throws(APIError) {
        realNodes = Self.names(ofReal: try await nodes(of: view).map { CoreV1.Node($0) })
    }

    private static func names(ofReal nodes: [CoreV1.Node]) -> Set<String> {
        Set(
            nodes.filter {
                $0.currentCondition("Ready") != nil
                    && !$0.status.nodeInfo.containerRuntimeVersion.hasPrefix("simulated:")
            }.map(\.metadata.name))
    }

    /// By the `id` of a finding, the `log` of its item, for the logs that the caller may read.
    func logs(of findings: some Sequence<Finding>) async throws(APIError) -> [String: JSON] {
        guard let queries else { return [:] }
        var allowed: [(id: String, log: LogSource)] = []
        for finding in findings where allowed.count < Self.logsMax {
            guard let log = finding.log, realNodes.contains(log.node) else { continue }
            var access = ObjectName(log.pod).access("get")
            access.subresource = "log"
            guard try await request.caller.may(access) else { continue }
            request.touched?.addRead(access, version: log.pod.kind.version)
            allowed.append((finding.id, log))
        }
        return await withTaskGroup(of: (String, JSON).self) { tasks in
            for (id, log) in allowed { tasks.addTask { (id, await Self.fetch(log, queries)) } }
            var result: [String: JSON] = [:]
            for await (id, json) in tasks { result[id] = json }
            return result
        }
    }

    /// Doubts about those of the first working programs whose logs tell of a failure.
    func complaints(of working: [Finding]) async throws(APIError) -> [Finding] {
        let first: ArraySlice<Finding> = working.prefix(Self.logsMax)
        let all: [String: JSON] = try await logs(of: first)
        return first.compactMap {
            $0.complaining(in: (all[$0.id]?["lines"]?.elements ?? []).compactMap(\.stringValue))
        }
    }

    private static func fetch(_ log: LogSource, _ queries: any NodeQueries) async -> JSON {
        var json: JSON = [
            "pod": .string(log.pod.name), "container": .string(log.container),
            "namespace": .string(log.pod.namespace), "previous": .bool(log.isPrevious),
            "ended": .bool(log.hasEnded), "lines": [],
        ]
        do {
            json["lines"] = .array(
                LogSource.lines(of: try await queries.tail(of: log)).map(JSON.string))
        } catch {
            json["error"] = .string((error as? APIError)?.message ?? "\(error)")
        }
        return json
    }

    /// At least those that have the view's pods, and those that report faults.
    private func nodes(of view: DiagnosisView) async throws(APIError) -> [Object] {
        if view.isLoaded(.node) { return view.atHand(.node) }
        let hosts = Set(
            view.all(.pod).map { ObjectID(.node, "", CoreV1.Pod($0).spec.nodeName).key })
        var all: [Object] = []
        try await readable.past.scan(RangeRequest(ResourceKind.node.prefix(), revision: revision)) {
            guard hosts.contains($0.key) || $0.mentions(anyOf: ViewLoader.faultConditions) else {
                return
            }
            if let node = try? Object.decode($0, as: .node) { all.append(node) }
        }
        return all
    }

    private mutating func observePods(of view: DiagnosisView) async throws(APIError) -> [String:
        PodObservation]
    {
        guard let queries, !realNodes.isEmpty else { return [:] }
        let (wanted, placed) = try await offThePool { [realNodes] in
            func byNode(_ pods: [Object]) -> [String: [String]] {
                Dictionary(grouping: pods) { CoreV1.Pod($0).spec.nodeName }.mapValues {
                    $0.map(\.uid)
                }
            }
            return (byNode(view.podsToObserve(on: realNodes)), byNode(view.all(.pod)))
        }
        let asked: [String: [String]] = placed.filter { realNodes.contains($0.key) }
        var result: [String: PodObservation] = [:]
        var silent: [String] = []
        await withTaskGroup(of: (String, [String], JSON?).self) { tasks in
            // An agent tells of failing connections unasked, but speaks only for its own pods.
            for (node, all) in asked {
                let uids = Array((wanted[node] ?? []).prefix(Self.podsPerNodeMax))
                tasks.addTask { (node, all, try? await queries.observe(pods: uids, on: node)) }
            }
            for await (node, uids, answer) in tasks {
                if answer == nil { silent.append(node) }
                for uid in uids { result[uid] = answer?[uid].map { PodObservation($0) } }
            }
        }
        if let first = silent.min() {
            let others = silent.count > 1 ? " and \(silent.count - 1) more" : ""
            notes.append(
                "not checked, for lack of an answer: the ports of the pods on "
                    + "node/\(first)\(others)"
            )
        }
        return result
    }

    /// Only those are kept that have conditions or Warnings, or are being deleted.
    private mutating func addCustomResources(in namespace: String, to view: inout DiagnosisView)
        async throws(APIError)
    {
        let kinds = Set(Kinds.all.filter { $0.custom != nil }.map { ObjectID($0).kind })
            .subtracting(DiagnosisView.kinds).filter { $0.isNamespaced || namespace.isEmpty }
        guard !kinds.isEmpty else { return }
        let warned = Set(view.all(.event).map { CoreV1.Event($0).involvedObject.kind })
        var (bytes, denied) = (0, 0)
        for kind in kinds.sorted(by: { $0.qualifiedPlural < $1.qualifiedPlural }) {
            guard try await readable.mayRead(ObjectID(kind, namespace), at: revision) else {
                denied += 1
                unchecked.append(kind.qualifiedPlural)
                continue
            }
            let before = bytes
            do throws(APIError) {
                let range = RangeRequest(kind.prefix(namespace: namespace), revision: revision)
                try await readable.past.scan(range) { (value: KeyValue) throws(APIError) in
                    bytes += value.value.count
                    guard bytes - before <= Self.customBytesMax / 4, bytes <= Self.customBytesMax
                    else {
                        throw .tooLarge("they are too large; ask about one of them")
                    }
                    guard
                        warned.contains(kind.kind)
                            || value.mentions(anyOf: ["conditions", "deletionTimestamp"]),
                        let object = try ReadablePast.examined(value, kind)
                    else { return }
                    view.insert(object)
                }
            } catch {
                guard error.code == 413 || error.reason == Past.unreadable else { throw error }
                unchecked.append(kind.qualifiedPlural)
                notes.append("not all \(kind.qualifiedPlural) were checked: \(error.message)")
            }
        }
        if denied > 0 {
            notes.append(
                "kinds of custom resources not checked, for lack of permission to list "
                    + "them: \(denied)"
            )
        }
    }
}
