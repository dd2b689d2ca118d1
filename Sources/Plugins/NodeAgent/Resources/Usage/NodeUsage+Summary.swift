import Basics
public import Documents
import Objects
import PodRules
import Views

extension NodeUsage {
    /// The document of `/stats/summary`. A brief one has only CPU and memory.
    public func summary(isBrief: Bool) -> JSON {
        var node: JSON = entry(compute, since: bootTime, memoryLimit: memory.capacity)
        node["nodeName"] = .string(name)
        if !isBrief {
            let images: JSON = disk(imageFileSystem.used, on: imageFileSystem)
            node["network"] = network(interfaces)
            node["fs"] = disk(fileSystem.used, on: fileSystem)
            node["runtime"] = ["imageFs": images, "containerFs": images]
            node["rlimit"] = timed(["maxpid": processIDs.capacity, "curproc": compute.threads])
        }
        let entries: [JSON] = pods.map { entry($0, isBrief: isBrief) }
        let seconds = Int64((windowMilliseconds + 500) / 1_000)
        return ["node": node, "pods": .array(entries), "windowSeconds": .integer(seconds)]
    }

    private func entry(_ usage: PodUsage, isBrief: Bool) -> JSON {
        let pod = CoreV1.Pod(usage.pod)
        let namespace: JSON = .string(usage.pod.namespace)
        var json: JSON = entry(
            usage.compute, since: pod.status.startTime ?? time,
            memoryLimit: pod.spec.totalLimit("memory") ?? 0)
        json["podRef"] = [
            "name": .string(usage.pod.name), "namespace": namespace, "uid": .string(usage.pod.uid),
        ]
        let containers: [JSON] = usage.containers.map { container in
            var json: JSON = entry(
                container.compute, since: container.startedAt,
                memoryLimit: usage.limits(of: container).memoryBytes)
            json["name"] = .string(container.name)
            if isBrief { return json }
            json["rootfs"] = disk(container.writableLayer, on: imageFileSystem)
            json["logs"] = disk(container.logs, on: fileSystem)
            return json
        }
        json["containers"] = .array(containers)
        if isBrief { return json }
        let volumes: [JSON] = usage.volumes.map { volume in
            var json: JSON = disk(volume.used, on: volume.fileSystem)
            json["name"] = .string(volume.name)
            if let claim = volume.claim {
                json["pvcRef"] = ["name": .string(claim), "namespace": namespace]
            }
            return json
        }
        json["volume"] = .array(volumes)
        json["network"] = network(usage.interfaces)
        json["ephemeral-storage"] = disk(usage.ephemeralStorage, on: fileSystem)
        json["process_stats"] = ["process_count": .integer(usage.compute.threads)]
        return json
    }

    private func entry(_ usage: ComputeUsage, since start: WallTime, memoryLimit: Int64) -> JSON {
        let cpu: JSON = timed([
            "usageNanoCores": usage.nanoCores, "usageCoreNanoSeconds": usage.cpuNanoseconds,
        ])
        var memory: JSON = timed([
            "usageBytes": usage.memoryBytes, "workingSetBytes": usage.workingSetBytes,
            "rssBytes": usage.rssBytes, "pageFaults": usage.pageFaults,
            "majorPageFaults": usage.majorPageFaults,
        ])
        if memoryLimit > 0 {
            memory["availableBytes"] = .integer(max(0, memoryLimit - usage.workingSetBytes))
        }
        return ["startTime": .string(start.rfc3339), "cpu": cpu, "memory": memory]
    }

    private func disk(_ used: DiskUsage, on system: FileSystemUsage) -> JSON {
        timed([
            "availableBytes": system.bytes.available, "capacityBytes": system.bytes.capacity,
            "usedBytes": used.bytes, "inodesFree": system.inodes.available,
            "inodes": system.inodes.capacity, "inodesUsed": used.inodes,
        ])
    }

    private func network(_ interfaces: [InterfaceUsage]) -> JSON? {
        let entries: [JSON] = interfaces.map { (link: InterfaceUsage) -> JSON in
            [
                "name": .string(link.name), "rxBytes": .integer(link.received.bytes),
                "rxErrors": .integer(link.received.errors), "txBytes": .integer(link.sent.bytes),
                "txErrors": .integer(link.sent.errors),
            ]
        }
        guard !entries.isEmpty else { return nil }
        var json: JSON = entries[interfaces.firstIndex { $0.name == "eth0" } ?? 0]
        json["time"] = .string(time.rfc3339)
        json["interfaces"] = .array(entries)
        return json
    }

    private func timed(_ numbers: KeyValuePairs<String, Int64>) -> JSON {
        var json: JSON = ["time": .string(time.rfc3339)]
        for (name, number) in numbers { json[name] = .integer(max(0, number)) }
        return json
    }
}

extension PodUsage {
    func limits(of container: ContainerUsage) -> CgroupLimits {
        let spec: CoreV1.PodSpec = CoreV1.Pod(pod).spec
        let own: CoreV1.Container? = spec.allContainers.first { $0.name == container.name }
        return CgroupLimits(own ?? CoreV1.Container(), in: spec)
    }
}
