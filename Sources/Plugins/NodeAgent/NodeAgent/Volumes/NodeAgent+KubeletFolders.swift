import AgentCore
import Basics
import DriverClient
import Host
import Objects
import PodRuntime
import Views
import Volumes

extension NodeAgent {
    /// The folder that holds `pods` and `containers`.
    var logRoot: String { configuration.logRoot ?? runtime.host.directory + "/log" }

    /// The host's paths that stand for folders of this node or for its extra mounts.
    var hostPathAliases: [HostPathAlias] {
        [
            HostPathAlias("/var/lib/kubelet", for: configuration.kubeletRoot),
            HostPathAlias("/var/log/pods", for: logRoot + "/pods"),
            HostPathAlias("/var/log/containers", for: logRoot + "/containers"),
            HostPathAlias("/var/log", for: logRoot, coversContents: false),
        ].filter { $0.path != $0.folder } + extraMounts
    }

    /// Learns the disks of the extra mounts before any pod uses them, and warns of a missing one.
    func checkExtraMounts() async {
        for mount in extraMounts {
            do {
                try await abandonable { try await onThread { try mount.requireDisk() } }
            } catch {
                guard let failure = error as? RuntimeError, !Task.isCancelled else { return }
                events.warnAboutNode(failure.reason, failure.message)
            }
        }
    }

    /// A volume above an extra mount shows the host's own folder, where a node of kind would show
    /// the mount inside it.
    func warnOfUnseenMounts(in pod: Object) {
        for volume in CoreV1.Pod(pod).spec.volumes where volume.hostPath.exists {
            for mount in configuration.extraMounts where mount.isUnseen(from: volume.hostPath.path)
            {
                let message: String =
                    "volume \"\(volume.name)\" does not show the node's mount at \(mount.path);"
                    + " name that path in a hostPath of its own"
                events.record(PodEvent("MountNotShown", message, isWarning: true), pod: pod)
            }
        }
    }

    /// Makes the folders that charts mount with the type `Directory`. Blocking.
    func makeKubeletFolders() {
        let names: [String] = [
            "pods", "plugins", "plugins_registry", "device-plugins", "pod-resources",
        ]
        do {
            for name in names {
                try Files.makeDirectories("\(configuration.kubeletRoot)/\(name)", mode: 0o750)
            }
            for name in ["pods", "containers"] {
                try VolumeDirectory.makeReadableDirectories("\(logRoot)/\(name)")
            }
        } catch {
            configuration.log.warning("cannot make the kubelet's folders: \(error)")
        }
    }

    /// Shows volumes under the kubelet's `pods` folder, but only while a pod mounts that folder,
    /// because every mount slows the start of all containers. Call when `pod` has its volumes.
    func publishVolumes(of pod: Object) async {
        guard runtime.host.isolation == .containers else { return }
        let host: RuntimeHost = runtime.host
        let root: String = Files.resolved(configuration.kubeletRoot) ?? configuration.kubeletRoot
        let isReader: Bool = Self.mountsPodsFolder(pod)
        // The offer comes first, so that a reader which starts at the same time sees this pod.
        try? await host.blocking {
            try host.pod(pod.uid).offerVolumes(under: "\(root)/pods/\(pod.uid)")
        }
        let known: [String: Object] = knownPods.withLock { $0 }
        let hasReader: Bool = volumeReaders.withLock { readers in
            readers = readers.filter { known[$0] != nil }
            if isReader { readers.insert(pod.uid) }
            return !readers.isEmpty
        }
        guard hasReader else { return }
        for shown in [pod] + (isReader ? known.values.filter { $0.uid != pod.uid } : []) {
            let volumes: VolumeDirectory = volumeDirectory(shown.uid)
            do {
                try await host.fileWork.run("the mounts under \(root)", of: shown.uid, .setUp) {
                    [storage] _ in
                    try host.pod(shown.uid).publishVolumes {
                        try volumes.bind(shown, under: $0, storage: storage.directory)
                    }
                }
            } catch {
                let cause: String = RuntimeError("FailedMount", error).message
                let message: String = "a volume is not shown under \(root): \(cause)"
                events.record(PodEvent("FailedMount", message, isWarning: true), pod: shown)
            }
        }
    }

    private static func mountsPodsFolder(_ pod: Object) -> Bool {
        CoreV1.Pod(pod).spec.volumes.contains {
            let parts: [Substring] = $0.hostPath.path.pathParts
            return parts == ["var", "lib", "kubelet"]
                || parts.starts(with: ["var", "lib", "kubelet", "pods"])
        }
    }
}
