public import Basics
import Documents
import Glibc
import Host
import Kinds
import PodRules
public import Views

/// The cgroups above a node's containers: `NODE[/burstable|/besteffort]/podUID`. With the systemd
/// driver, each level is a slice. Blocking.
///
/// CPU requests are weights among siblings. Without the node's cgroup, a container that requests
/// little would compete with the host's processes directly, and starve whenever the host is busy.
/// The runtime creates the lower levels and enables their controllers as it starts a sandbox.
public struct PodCgroups: Sendable {
    /// The names of a cgroup and those above it, below the node's.
    private typealias Levels = [String]

    private static let classes: [Levels] = [[], ["burstable"], ["besteffort"]]
    private static let timeBounds: [Double] = Histogram.doubling(from: 0.001, count: 14)

    private let name: String
    /// False in somebody else's runtime, where all pods share one cgroup.
    private let isPrivate: Bool
    private let usesSystemd: Bool
    /// What the node's cgroup is in.
    private let base: Cgroup
    private let weighing: Locked<Void> = Locked(())
    private let updateTimes = Histogram(PodCgroups.timeBounds)
    private let destroyTimes = Histogram(PodCgroups.timeBounds)

    /// `usesSystemd` is the runtime's driver. If somebody else's does not tell, systemd is assumed
    /// wherever it runs.
    public init(
        name: String, isPrivate: Bool, usesSystemd: Bool? = nil, root: String = Cgroup.mountPoint
    ) {
        var base = Cgroup(membership: Files.kernelText("/proc/self/cgroup") ?? "", root: root)
        if base.isV2 { base.directories = ["": root] }
        (self.name, self.isPrivate, self.base) = (isPrivate ? name : "martlet", isPrivate, base)
        self.usesSystemd = usesSystemd ?? (!isPrivate && Files.isDirectory("/run/systemd/system"))
    }

    /// The `cgroup_parent` of CRI.
    public func parent(of pod: CoreV1.Pod) -> String {
        let path = path(isPrivate ? Self.levels(of: pod) : [])
        // With cgroups v1, a relative path keeps containers within the runtime's own limits. With
        // v2, a cgroup that has processes cannot have children.
        return base.isV2 || usesSystemd ? path : String(path.dropFirst())
    }

    /// Whether `parent` also means the same to a runtime that takes a relative path from the top of
    /// each hierarchy, as crun does. Its containers would otherwise escape the limits above them.
    public var isIndependentOfRuntime: Bool { base.isV2 || usesSystemd || base.isTop }

    /// Whether the text names that pod's cgroup, in the form of either driver.
    public static func isNamed(pod uid: String, in text: String) -> Bool {
        text.contains("/pod\(uid)/") || text.contains("-" + Slice(["pod" + uid]).unit)
    }

    private static func levels(of pod: CoreV1.Pod) -> Levels {
        let name: String = QOSClass.assigned(to: pod.json).lowercased()
        return (name == "guaranteed" ? [] : [name]) + ["pod" + pod.metadata.uid]
    }

    private func slice(_ levels: Levels) -> Slice? { usesSystemd ? Slice([name] + levels) : nil }

    private func path(_ levels: Levels) -> String {
        slice(levels)?.path ?? "/" + ([name] + levels).joined(separator: "/")
    }

    private func cgroup(_ levels: Levels) -> Cgroup { base.child(path(levels)) }

    /// Nil unless the cgroup exists.
    private func directory(_ levels: Levels) -> String? {
        cgroup(levels).directories[base.isV2 ? "" : "cpu"].flatMap { Files.exists($0) ? $0 : nil }
    }

    /// Weighs the pods like one host process for each core. If that fails, the runtime still
    /// creates the cgroup, with the default weight.
    public func create(processors: Int64) throws {
        guard isPrivate else { return }
        if let slice = slice([]) {
            try slice.start()
        } else {
            for directory in cgroup([]).directories.values { unsafe mkdir(directory, 0o755) }
        }
        try setWeight(processors * (base.isV2 ? 100 : 1_024), of: [])
    }

    /// Gives a pod's cgroup the pod's total requests and limits.
    public func limit(_ pod: CoreV1.Pod) throws {
        guard isPrivate else {
            if pod.spec.resources.limits.isEmpty { return }
            throw NodeSettings.Problem(
                description: "spec.resources.limits is not supported with --runtime cri")
        }
        let (levels, limits) = (Self.levels(of: pod), CgroupLimits(pod.spec))
        let start = MonotonicTime.now()
        defer { updateTimes.observe(from: start, to: .now()) }
        if let slice = slice(levels) {
            try slice.set(Slice.properties(limits))
        } else {
            try cgroup(levels).apply(limits)
        }
        weighClasses()
    }

    /// Lifts a pod's CPU quota during a resize: with v1, no container's may exceed it.
    public func liftQuota(_ pod: CoreV1.Pod) throws {
        if isPrivate, !base.isV2 { try cgroup(Self.levels(of: pod)).setQuota(0) }
    }

    private func setWeight(_ weight: Int64, of levels: Levels) throws {
        guard let slice = slice(levels) else { return try cgroup(levels).setWeight(weight) }
        let bounded = base.bounded(weight: weight)
        guard directory(levels) != nil, cgroup(levels).weight != bounded else { return }
        try slice.set(["CPUWeight=\(bounded)"])
    }

    /// Burstable pods weigh as much as their requests, and BestEffort pods as little as possible.
    private func weighClasses() {
        weighing.withLock { _ in
            let names = directory(["burstable"]).map(Files.kernelEntries) ?? []
            let burstable = cgroup(["burstable"])
            let weights = names.filter { $0.contains("pod") }.map {
                burstable.child("/" + $0).weight
            }
            try? setWeight(weights.reduce(0, +), of: ["burstable"])
            try? setWeight(0, of: ["besteffort"])
        }
    }

    /// How many processes in a pod's slice were killed for lack of memory; 0 if it has no slice.
    public func oomKills(pod uid: String) -> Int64 {
        guard isPrivate, usesSystemd else { return 0 }
        return Self.classes.reduce(0) {
            $0 + KernelFile(cgroup($1 + ["pod" + uid]).path("memory.events"))["oom_kill"]
        }
    }

    /// Also kills what the runtime lost track of, as when it died while creating a container.
    public func remove(pod uid: String) {
        guard isPrivate else { return }
        let start = MonotonicTime.now()
        defer { destroyTimes.observe(from: start, to: .now()) }
        for levels in Self.classes.map({ $0 + ["pod" + uid] }) {
            for _ in 0..<100 {
                let left = directory(levels).map(Self.processes) ?? []
                if left.isEmpty { break }
                for pid in left { kill(pid, SIGKILL) }
                usleep(10_000)
            }
            remove(levels)
        }
        weighClasses()
    }

    /// One that has processes stays. So may an empty one, which does no harm.
    private func remove(_ levels: Levels) {
        guard let slice = slice(levels) else { return cgroup(levels).remove() }
        if directory(levels).map(Self.processes) == [] { try? slice.stop() }
    }

    private static func processes(below directory: String) -> [Int32] {
        guard let text: String = Files.kernelText(directory + "/cgroup.procs") else { return [] }
        // A process of another PID namespace is listed as 0.
        let own: [Int32] = text.split(separator: "\n").compactMap { Int32($0) }.filter { $0 > 1 }
        return own
            + Files.kernelEntries(directory).flatMap { processes(below: directory + "/" + $0) }
    }

    /// Removes the node's cgroup, unless processes are left in it.
    public func removeAll() { if isPrivate { remove([]) } }
}

extension PodCgroups: MetricSource {
    public func write(to text: inout MetricsText) {
        guard isPrivate else { return }
        // There is no `create`, because the runtime does that.
        for (operation, times) in [("destroy", destroyTimes), ("update", updateTimes)] {
            text.histogram(
                "kubelet_cgroup_manager_duration_seconds", "Changes of pods' cgroups.",
                labels: "operation_type=\"\(operation)\"", times)
        }
    }
}
