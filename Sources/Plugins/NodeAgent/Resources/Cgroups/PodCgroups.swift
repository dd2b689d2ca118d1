import Basics
import Documents
import Glibc
import Host
import Kinds
import PodRules
public import Views

/// The cgroups above a node's containers: `NODE[/burstable|/besteffort]/podUID`. Blocking.
///
/// CPU requests are weights among siblings. Without the node's cgroup, a container that requests
/// little would compete with the host's processes directly, and starve whenever the host is busy.
/// The runtime creates the lower levels and enables their controllers as it starts a sandbox.
public struct PodCgroups: Sendable {
    private static let classes: [String] = ["", "/burstable", "/besteffort"]

    private let prefix: String
    /// Nil in somebody else's runtime, where all pods share one cgroup.
    private let node: Cgroup?
    private let weighing: Locked<Void> = Locked(())

    /// `usesSystemd` is the runtime's answer. Without one, it is assumed wherever systemd runs.
    public init(
        name: String, isPrivate: Bool, usesSystemd: Bool? = nil, root: String = Cgroup.mountPoint
    ) {
        // With cgroups v1, a relative path keeps containers within the runtime's own limits. With
        // v2, a cgroup that has processes cannot have children.
        var base = Cgroup(membership: Files.kernelText("/proc/self/cgroup") ?? "", root: root)
        if base.isV2 { base.directories = ["": root] }
        node = isPrivate ? base.child("/" + name) : nil
        if !isPrivate, usesSystemd ?? Files.isDirectory("/run/systemd/system") {
            // A runtime with the systemd driver accepts only a slice.
            prefix = "/martlet.slice"
        } else {
            prefix = (base.isV2 ? "/" : "") + (isPrivate ? name : "martlet")
        }
    }

    /// The `cgroup_parent` of CRI.
    public func parent(of pod: CoreV1.Pod) -> String {
        node == nil ? prefix : prefix + Self.path(of: pod)
    }

    private static func path(of pod: CoreV1.Pod) -> String {
        let name: String = QOSClass.assigned(to: pod.json).lowercased()
        return (name == "guaranteed" ? "" : "/" + name) + "/pod" + pod.metadata.uid
    }

    /// Weighs the pods like one host process for each core. If that fails, the runtime still
    /// creates the cgroup, with the default weight.
    public func create(processors: Int64) {
        guard let node else { return }
        for directory in node.directories.values { unsafe mkdir(directory, 0o755) }
        try? node.setWeight(processors * (node.isV2 ? 100 : 1_024))
    }

    /// Gives a pod's cgroup the pod's total requests and limits.
    public func limit(_ pod: CoreV1.Pod) throws {
        guard let node else {
            if pod.spec.resources.limits.isEmpty { return }
            throw NodeSettings.Problem(
                description: "spec.resources.limits is not supported with --runtime cri")
        }
        try node.child(Self.path(of: pod)).apply(CgroupLimits(pod.spec))
        weighClasses(in: node)
    }

    /// Lifts a pod's CPU quota during a resize: with v1, no container's may exceed it.
    public func liftQuota(_ pod: CoreV1.Pod) throws {
        try node?.child(Self.path(of: pod)).setQuota(0)
    }

    /// Burstable pods weigh as much as their requests, and BestEffort pods as little as possible.
    private func weighClasses(in node: Cgroup) {
        weighing.withLock { _ in
            let burstable: Cgroup = node.child("/burstable")
            let names: [String] = Files.kernelEntries(
                burstable.directories[node.isV2 ? "" : "cpu"] ?? "")
            var sum: Int64 = 0
            for name in names where name.hasPrefix("pod") {
                sum += burstable.child("/" + name).weight
            }
            try? burstable.setWeight(sum)
            try? node.child("/besteffort").setWeight(0)
        }
    }

    /// Also kills what the runtime lost track of, as when it died while creating a container.
    public func remove(pod uid: String) {
        guard let node else { return }
        for name in Self.classes {
            let pod: Cgroup = node.child("\(name)/pod\(uid)")
            if let directory = pod.directories[pod.isV2 ? "" : "cpu"] {
                for _ in 0..<100 {
                    let left: [Int32] = Self.processes(below: directory)
                    if left.isEmpty { break }
                    for pid in left { kill(pid, SIGKILL) }
                    usleep(10_000)
                }
            }
            pod.remove()
        }
        weighClasses(in: node)
    }

    private static func processes(below directory: String) -> [Int32] {
        guard let text: String = Files.kernelText(directory + "/cgroup.procs") else { return [] }
        // A process of another PID namespace is listed as 0.
        let own: [Int32] = text.split(separator: "\n").compactMap { Int32($0) }.filter { $0 > 1 }
        return own
            + Files.kernelEntries(directory).flatMap { processes(below: directory + "/" + $0) }
    }

    public func removeAll() { node?.remove() }
}
