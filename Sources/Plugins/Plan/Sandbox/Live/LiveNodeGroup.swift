import AgentCore
import Basics
import ClusterView
import Documents
import Kinds
import ObjectCache
import Objects
import Pipeline
import Store

/// Some of the `LiveNodes`, on one task: starts and stops them as their Nodes say.
final class LiveNodeGroup {
    private struct Entry {
        let node: SimulatedNode
        let link: LiveLink
        /// Of a node that stands in for a Node with the annotation, and ends with that Node.
        let standIn: (uid: String, number: Int)?
        var faultText: String?
    }

    /// The numbers of stand-ins, above those of the nodes that register themselves.
    private static let numbers: Range<Int> = 6_000..<65_000

    private let index: Int
    private let pipeline: WritePipeline
    private let timeline = Timeline(seed: .random(in: .min ... .max), origin: .now())
    private let origin: MonotonicTime = .now()
    private let profiles: [String: NodeProfile]
    private var nodes: [String: Entry] = [:]
    /// The pods and local volumes of each node of this group, also if it is not simulated yet.
    private var bound: [String: [Bytes: CachedObject]] = [:]

    init(_ index: Int, _ profiles: [NodeProfile], pipeline: WritePipeline) {
        self.index = index
        self.pipeline = pipeline
        self.profiles = Dictionary(profiles.map { ($0.name, $0) }) { first, _ in first }
    }

    /// Runs until the task is cancelled. Calls `onReady` once, when every agent has reported.
    func run(onReady: () -> Void) async {
        let updates = CacheSubscription(pipeline.cache, kinds: [.node, .pod, .persistentVolume])
        updates.ignoreProgress()
        var (hasListed, isReady) = (false, false)
        defer { timeline.clear() }
        while !Task.isCancelled {
            await timeline.run(
                until: MonotonicTime(
                    nanoseconds: MonotonicTime.now().nanoseconds - origin.nanoseconds))
            for update in updates.take() {
                switch update {
                case .snapshot(let listed, _):
                    take(listed)
                    hasListed = true
                case .events(let batch): batch.events.forEach(take)
                }
            }
            for entry in nodes.values where entry.link.hasEvents { await entry.link.writeEvents() }
            if hasListed, !isReady,
                nodes.values.allSatisfy({ $0.node.renewals != nil || !$0.node.hasAgent })
            {
                isReady = true
                onReady()
            }
            let next = timeline.next.map {
                MonotonicTime(nanoseconds: origin.nanoseconds + $0.nanoseconds)
            }
            await updates.wakeup.wait(until: next)
        }
    }

    // MARK: Changes in the store

    /// The node that the object is or belongs to, if that is of this group.
    private func node(of object: CachedObject) -> String? {
        var name: String = object.kind == .node ? object.name : object.nodeName
        if object.kind == .persistentVolume {
            name = object.object?.annotation(VolumeRules.selectedNode) ?? ""
        }
        return !name.isEmpty && LiveNodes.group(of: name) == index ? name : nil
    }

    private func take(_ listed: [ResourceKind: [CachedObject]]) {
        bound = [:]
        var stored: [String: Object] = [:]
        for object in listed.values.joined() {
            guard let name: String = node(of: object) else { continue }
            if object.kind == .node {
                stored[name] = object.object
            } else {
                bound[name, default: [:]][object.key] = object
            }
        }
        for (name, entry) in nodes { list(to: entry.node, name) }
        // A new address must not be one that a stored Node has.
        let names: [String] = Set(stored.keys).union(nodes.keys).union(profiles.keys).sorted()
        for hasAddress in [true, false] {
            for name in names where (stored[name]?.status["addresses"] != nil) == hasAddress {
                follow(stored[name], named: name)
            }
        }
    }

    private func take(_ event: CacheEvent) {
        if event.kind != .node, let name: String = event.old.flatMap(node(of:)) {
            bound[name]?[event.key] = nil
            if bound[name]?.isEmpty == true { bound[name] = nil }
        }
        guard let name: String = (event.new ?? event.old).flatMap(node(of:)) else { return }
        guard event.kind != .node else { return follow(event.new?.object, named: name) }
        if let new: CachedObject = event.new { bound[name, default: [:]][event.key] = new }
        guard let entry: Entry = nodes[name] else { return }
        let new: Object? = event.new?.object
        entry.node.agent?.see(event.kind, key: event.key, new)
        guard event.kind == .pod, let new, let text = new.annotation(SimulatedFault.annotation)
        else { return }
        let old: Object? = event.old?.nodeName == name ? event.old?.object : nil
        guard text != old?.annotation(SimulatedFault.annotation) else { return }
        if SimulatedFault(ofPod: text) == nil {
            reportUnknown(text, of: new, choices: SimulatedFault.podChoices, entry.link)
        }
        let containers: [JSON] = new.spec["containers"]?.elements ?? []
        if SimulatedFault(ofPod: text) == .notReady,
            containers.allSatisfy({ $0["readinessProbe"] == nil })
        {
            let message: String = "not-ready needs a container with a readiness probe"
            entry.link.report(PodEvent("IneffectiveFault", message, isWarning: true), about: new)
        }
        endContainers(of: new, on: entry.node)
    }

    private func objects(_ kind: ResourceKind, of name: String) -> [Object] {
        (bound[name] ?? [:]).values.filter { $0.kind == kind }.compactMap(\.object)
    }

    private func list(to node: SimulatedNode, _ name: String) {
        let pods: [Object] = objects(.pod, of: name)
        node.agent?.list(pods)
        for pod in pods { endContainers(of: pod, on: node) }
        for volume in objects(.persistentVolume, of: name) { node.agent?.see(volume: volume) }
    }

    // MARK: Nodes

    private func follow(_ stored: Object?, named name: String) {
        let marked: Object? = stored?.annotation(LiveNodes.annotation) == "true" ? stored : nil
        if let standIn = nodes[name]?.standIn, standIn.uid != marked?.uid {
            nodes.removeValue(forKey: name)?.node.stopAgent()
        }
        guard var entry: Entry = nodes[name] ?? makeEntry(name, standingInFor: marked) else {
            return
        }
        defer { nodes[name] = entry }
        // An unreachable node cannot know that its Node was deleted, so it does not register again.
        guard stored != nil || SimulatedFault(ofNode: entry.faultText) != .unreachable else {
            return
        }
        let text: String? = stored?.annotation(SimulatedFault.annotation)
        let fault: SimulatedFault? = SimulatedFault(ofNode: text)
        let isChanged: Bool = text != entry.faultText
        entry.faultText = text
        if isChanged, fault == nil, let text, let stored {
            reportUnknown(text, of: stored, choices: SimulatedFault.nodeChoices, entry.link)
        }
        let node: SimulatedNode = entry.node
        node.profile.isReady = fault != .notReady
        guard fault != .unreachable else { return node.stopAgent() }
        let hadAgent: Bool = node.hasAgent
        node.startAgent()
        if let stored { node.agent?.see(node: stored) }
        if !hadAgent { list(to: node, name) } else if isChanged { node.agent?.reportAtOnce() }
    }

    private func makeEntry(_ name: String, standingInFor marked: Object?) -> Entry? {
        let standIn: (uid: String, number: Int)? = marked.map { ($0.uid, freeNumber()) }
        let own: NodeProfile? = marked.map { NodeProfile(of: $0, number: standIn?.number ?? 0) }
        guard var profile: NodeProfile = own ?? profiles[name] else { return nil }
        profile.completesNode = marked != nil
        profile.spreadsRenewals = true
        #if arch(arm64)
            profile.architecture = "arm64"
        #endif
        // Renewals are nearly all the work of a large idle cluster. A Lease lasts 40 seconds.
        let clusterSize: Int = max(nodes.count, profiles.count) * LiveNodes.groupCount
        if clusterSize > 1_000 { profile.renewMilliseconds = 20_000 }
        profile.behavior = { [unowned self] pod, container in
            Self.behavior(of: container, in: bound[name]?[pod.key]?.object ?? pod)
        }
        let link = LiveLink(node: name, pipeline)
        let node = SimulatedNode(profile, timeline: timeline, link: link)
        node.inherit(objects(.pod, of: name).filter(Self.runsUndisturbed))
        return Entry(node: node, link: link, standIn: standIn)
    }

    /// Each group has its own numbers, so the groups need not agree.
    private func freeNumber() -> Int {
        let numbers: Set<Int> = Set(nodes.values.compactMap { $0.standIn?.number })
        let addresses: Set<IPAddress> = Set(nodes.values.map { $0.node.profile.address })
        let own: StrideTo<Int> = stride(
            from: Self.numbers.lowerBound + index, to: Self.numbers.upperBound,
            by: LiveNodes.groupCount)
        return own.first {
            !numbers.contains($0) && !addresses.contains(NodeProfile(name: "", number: $0).address)
        } ?? Self.numbers.upperBound
    }

    private static func runsUndisturbed(_ pod: Object) -> Bool {
        pod.annotation(SimulatedFault.annotation) == nil
            && (pod.status["conditions"]?.elements ?? []).contains {
                $0["type"] == "Ready" && $0["status"] == "True"
            }
    }

    // MARK: Faults

    private static func behavior(of container: ContainerDescription, in pod: Object)
        -> ContainerBehavior
    {
        var behavior = ContainerBehavior(ideal: container, of: pod)
        switch SimulatedFault(ofPod: pod.annotation(SimulatedFault.annotation)) {
        case .exit(let code)? where !container.isInit: behavior.exit = (code, 10)
        case .notReady?: behavior.passesReadiness = false
        case .noImage?: behavior.hasImage = false
        default: break
        }
        return behavior
    }

    /// Ends the running containers if the pod's fault says so.
    private func endContainers(of pod: Object, on node: SimulatedNode) {
        let text: String? = pod.annotation(SimulatedFault.annotation)
        let code: Int32
        switch SimulatedFault(ofPod: text) {
        case .exit(let given)?: code = given
        case .noImage?: code = 137
        default: return
        }
        let names: [String] = PodDescription(pod).all.filter { !$0.isInit }.map(\.name)
        for container in node.runtime.pods[pod.uid]?.containers ?? []
        where names.contains(container.name) {
            node.runtime.end(container.id, in: pod.uid, code: code)
        }
    }

    private func reportUnknown(_ text: String, of object: Object, choices: String, _ link: LiveLink)
    {
        let message: String = "\(SimulatedFault.annotation) is \(choices), not \(text.prefix(64))"
        link.report(PodEvent("UnknownFault", message, isWarning: true), about: object)
    }
}
