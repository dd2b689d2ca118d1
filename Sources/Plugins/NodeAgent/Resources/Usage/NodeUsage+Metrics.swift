import Basics
import Objects

/// Writes Prometheus samples that share labels and a timestamp.
private struct Series {
    var metrics: MetricsText = MetricsText()
    private var labels: String = ""
    private let milliseconds: Int64

    init(time: WallTime) { milliseconds = time.microseconds / 1_000 }

    mutating func label(_ pairs: [String: String]) {
        labels = pairs.keys.sorted().map { "\($0)=\"\(Self.escaped(pairs[$0] ?? ""))\"" }
            .joined(separator: ",")
    }

    private static func escaped(_ value: String) -> String {
        var text: String = ""
        for scalar in value.unicodeScalars {
            if scalar == "\\" || scalar == "\"" || scalar == "\n" { text += "\\" }
            text.unicodeScalars.append(scalar == "\n" ? "n" : scalar)
        }
        return text
    }

    /// The value of a `_seconds_total` counter is given in nanoseconds.
    mutating func add(_ name: String, _ help: String, _ value: Int64) {
        let text: String =
            name.hasSuffix("_seconds_total") ? MetricsText.number(Double(value) / 1e9) : "\(value)"
        metrics.sample(
            name, name.hasSuffix("_total") ? .counter : .gauge, help, labels: labels,
            value: "\(text) \(milliseconds)")
    }

    mutating func addBasics(_ prefix: String, _ usage: ComputeUsage) {
        add(prefix + "_cpu_usage_seconds_total", "CPU time used.", usage.cpuNanoseconds)
        add(prefix + "_memory_working_set_bytes", "Memory in active use.", usage.workingSetBytes)
    }

    mutating func addDetails(_ usage: ComputeUsage) {
        addBasics("container", usage)
        add("container_memory_usage_bytes", "Memory including page cache.", usage.memoryBytes)
        add("container_memory_rss", "Anonymous memory in bytes.", usage.rssBytes)
        add("container_memory_cache", "Page cache in bytes.", usage.cacheBytes)
        if let swap: Int64 = usage.swapBytes { add("container_memory_swap", "Swap in use.", swap) }
        add("container_threads", "Number of threads.", usage.threads)
        add("container_last_seen", "Unix time of this sample.", milliseconds / 1_000)
    }

    mutating func addLimits(_ limits: CgroupLimits, _ usage: ComputeUsage) {
        add("container_spec_memory_limit_bytes", "Memory limit, or 0.", limits.memoryBytes)
        add("container_spec_cpu_shares", "CPU weight.", limits.cpuShares)
        add("container_spec_cpu_period", "In microseconds.", CgroupLimits.periodMicroseconds)
        guard limits.cpuQuota > 0 else { return }
        add("container_spec_cpu_quota", "Microseconds of CPU per period.", limits.cpuQuota)
        add("container_cpu_cfs_periods_total", "Periods with CPU use.", usage.periods)
        add(
            "container_cpu_cfs_throttled_periods_total", "Periods that reached the quota.",
            usage.throttledPeriods)
        add(
            "container_cpu_cfs_throttled_seconds_total", "Time spent waiting for quota.",
            usage.throttledNanoseconds)
    }

    mutating func addDisk(_ used: DiskUsage, on system: FileSystemUsage) {
        add("container_fs_usage_bytes", "Disk space used.", used.bytes)
        add("container_fs_limit_bytes", "Size of the file system.", system.bytes.capacity)
        add("container_fs_inodes_free", "Inodes left.", system.inodes.available)
    }

    mutating func addTraffic(_ devices: [DiskTraffic], labels: [String: String]) {
        var labels: [String: String] = labels
        for traffic in devices {
            labels["device"] = traffic.device
            label(labels)
            add("container_fs_reads_bytes_total", "Bytes read.", traffic.readBytes)
            add("container_fs_writes_bytes_total", "Bytes written.", traffic.writtenBytes)
            add("container_fs_reads_total", "Completed reads.", traffic.reads)
            add("container_fs_writes_total", "Completed writes.", traffic.writes)
        }
    }

    mutating func addNetwork(_ interfaces: [InterfaceUsage], labels: [String: String]) {
        var labels: [String: String] = labels
        for link in interfaces {
            labels["interface"] = link.name
            label(labels)
            for (word, counts) in [("receive", link.received), ("transmit", link.sent)] {
                let prefix: String = "container_network_" + word
                add(prefix + "_bytes_total", "Bytes on the interface.", counts.bytes)
                add(prefix + "_packets_total", "Packets on the interface.", counts.packets)
                add(prefix + "_errors_total", "Errors on the interface.", counts.errors)
                add(prefix + "_packets_dropped_total", "Packets dropped.", counts.dropped)
            }
        }
    }
}

extension NodeUsage {
    /// The text of `/metrics/resource`.
    public var resourceMetrics: String {
        var series = Series(time: time)
        series.addBasics("node", compute)
        for usage in pods {
            var labels: [String: String] = [
                "namespace": usage.pod.namespace, "pod": usage.pod.name,
            ]
            series.label(labels)
            series.addBasics("pod", usage.compute)
            for container in usage.containers {
                labels["container"] = container.name
                series.label(labels)
                series.addBasics("container", container.compute)
                series.add(
                    "container_start_time_seconds", "Unix time.", container.startedAt.seconds)
            }
        }
        return series.metrics.text
    }

    /// The text of `/metrics/cadvisor`. The node has the id `/`; a pod has no container name.
    public var cadvisorMetrics: String {
        var series = Series(time: time)
        series.add("machine_cpu_cores", "Number of logical CPUs.", processors)
        series.add("machine_memory_bytes", "Installed memory.", memory.capacity)
        let root: [String: String] = [
            "container": "", "id": "/", "image": "", "name": "", "namespace": "", "pod": "",
        ]
        series.label(root)
        series.addDetails(compute)
        series.addDisk(fileSystem.used, on: fileSystem)
        series.addTraffic(diskTraffic, labels: root)
        series.addNetwork(interfaces, labels: root)
        for usage in pods {
            var labels: [String: String] = root
            labels["namespace"] = usage.pod.namespace
            labels["pod"] = usage.pod.name
            labels["id"] = "/pod\(usage.pod.uid)"
            series.label(labels)
            series.addDetails(usage.compute)
            series.addNetwork(usage.interfaces, labels: labels)
            for container in usage.containers {
                labels["container"] = container.name
                labels["image"] = container.image
                labels["name"] = container.id
                labels["id"] = "/pod\(usage.pod.uid)/\(container.id)"
                series.label(labels)
                series.addDetails(container.compute)
                series.addLimits(usage.limits(of: container), container.compute)
                series.addDisk(container.writableLayer, on: imageFileSystem)
                series.add(
                    "container_start_time_seconds", "Unix time.", container.startedAt.seconds)
                series.addTraffic(container.diskTraffic, labels: labels)
            }
        }
        return series.metrics.text
    }

    /// The text of `/metrics`.
    public var agentMetrics: String {
        var series = Series(time: time)
        series.add("kubelet_running_pods", "Pods with a running container.", Int64(pods.count))
        series.label(["container_state": "running"])
        let count = Int64(pods.flatMap(\.containers).count)
        series.add("kubelet_running_containers", "Number of containers.", count)
        series.label(["node": name])
        series.add("kubelet_node_name", "Always 1.", 1)
        var seen: Set<[String: String]> = []
        for usage in pods {
            for volume in usage.volumes {
                guard let claim = volume.claim else { continue }
                let labels = ["namespace": usage.pod.namespace, "persistentvolumeclaim": claim]
                guard seen.insert(labels).inserted else { continue }
                let space: Supply = volume.fileSystem.bytes
                series.label(labels)
                series.add("kubelet_volume_stats_used_bytes", "Space used.", volume.used.bytes)
                series.add("kubelet_volume_stats_available_bytes", "Space left.", space.available)
                series.add("kubelet_volume_stats_capacity_bytes", "Total space.", space.capacity)
                let inodes: Supply = volume.fileSystem.inodes
                series.add("kubelet_volume_stats_inodes", "Total inodes.", inodes.capacity)
                series.add("kubelet_volume_stats_inodes_free", "Inodes left.", inodes.available)
                series.add("kubelet_volume_stats_inodes_used", "Inodes used.", volume.used.inodes)
            }
        }
        return series.metrics.text
    }
}
