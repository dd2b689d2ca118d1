import AgentCore
import Basics
import Documents
import Glibc
import Host
import Objects
import PodRuntime
import Views
import Volumes

/// Puts together what the runtime is told of a container. Blocking: it prepares mounts.
struct ContainerAssembly {
    let facts: PodFacts
    let sources: ConfigSources
    let volumes: VolumeDirectory
    let sandbox: SandboxConfiguration
    /// Nil on the process runtime.
    let image: RuntimeImage?
    /// Where subPaths are mounted until the container has started.
    let pins: String
    let features: RuntimeFeatures
    /// The ids of the images that the runtime mounts, by the volume's name.
    var runtimeImages: [String: String] = [:]

    private static let tokenPath: String = "/var/run/secrets/kubernetes.io/serviceaccount"

    var isIsolated: Bool { volumes.canMount }

    /// Where volumes stand for containers without a mount namespace.
    var volumesVariable: String { isIsolated ? "/run/martlet/volumes" : volumes.root }

    func configuration(
        _ container: JSON, attempt: Int
    ) throws(RuntimeError) -> ContainerConfiguration {
        var sources: ConfigSources = sources
        for source in CoreV1.Container(container).env.map(\.valueFrom.fileKeyRef)
        where source.exists {
            sources.fileValues[source.json] = try fileValue(source)
        }
        var environment = try ContainerEnvironment(
            container: container, facts: facts, sources: sources)
        if environment["MARTLET_VOLUMES"] == nil {
            environment.set("MARTLET_VOLUMES", volumesVariable)
        }
        if environment["POD_IP"] == nil { environment.set("POD_IP", facts.podIP) }
        var bytes: Int = 0
        func expanded(_ member: String) -> [String] {
            (container[member]?.elements ?? []).compactMap(\.stringValue).map {
                guard bytes <= Expansion.bytesMax else { return "" }
                let text: String = Expansion.expand($0) { environment[$0] }
                bytes += text.utf8.count
                return text
            }
        }
        var result = ContainerConfiguration(
            name: container["name"]?.stringValue ?? "", attempt: attempt,
            image: container["image"]?.stringValue ?? "", command: expanded("command"),
            arguments: expanded("args"))
        guard bytes <= Expansion.bytesMax else {
            throw RuntimeError("CreateContainerConfigError", "the command is larger than 2 MiB")
        }
        // Without an image there is no entry point that arguments could go to.
        if result.command.isEmpty, image == nil { result.arguments = [] }
        result.environment = environment.variables
        result.workingDirectory = container["workingDir"]?.stringValue ?? ""
        result.hostname = sandbox.hostname
        result.spec = container
        result.sandbox = sandbox
        result.resolvedImage = image
        result.mounts = try mounts(container, environment)
        try setIdentity(container, &result)
        return result
    }

    private func fileValue(_ source: CoreV1.FileKeySelector) throws(RuntimeError) -> String? {
        do throws(RuntimeError) {
            let volume: String = volumes.root + "/" + (try VolumeFiles.checked(source.volumeName))
            let text: String? = VolumeTree.read(
                source.path, in: volume, bytesMax: EnvironmentFile.bytesMax)
            let value: String? = try EnvironmentFile.value(of: source.key, in: text ?? "")
            if value != nil || source.optional == true { return value }
            throw RuntimeError(
                "NotFound", text == nil ? "not a file inside the volume" : "no key \(source.key)")
        } catch {
            throw RuntimeError(
                "CreateContainerConfigError", "fileKeyRef \(source.path): \(error.message)")
        }
    }

    private func mounts(
        _ container: JSON, _ environment: ContainerEnvironment
    ) throws(RuntimeError) -> [Mount] {
        var mounts: [Mount] = []
        var generated: [Mount] = []
        let all = facts.pod.spec["volumes"]?.elements ?? []
        for mount in container["volumeMounts"]?.elements ?? [] {
            let name = mount["name"]?.stringValue ?? ""
            guard let volume = all.first(where: { $0["name"]?.stringValue == name }) else {
                throw RuntimeError("CreateContainerConfigError", "volume \"\(name)\" not found")
            }
            var source = try volumes.source(volume)
            var target = Expansion.expand(mount["mountPath"]?.stringValue ?? "") {
                environment[$0]
            }
            var part = mount["subPath"]?.stringValue ?? ""
            if let expression = mount["subPathExpr"]?.stringValue {
                part = try expandedSubPath(expression, environment)
            }
            let hasReadOnlyAlias: Bool = volumes.hasReadOnlyAlias(volume)
            if hasReadOnlyAlias, !part.isEmpty, !Files.exists(source + "/" + part) {
                throw RuntimeError(
                    "CreateContainerConfigError",
                    "subPath \"\(part)\" does not exist, and the node's mount is read-only")
            }
            if !part.isEmpty, runtimeImages[name] == nil {
                do throws(RuntimeError) {
                    source = try subPath(part, in: source, pin: "\(pins)/\(mounts.count)")
                } catch {
                    throw RuntimeError("CreateContainerConfigError", error.message)
                }
            }
            if image != nil, !target.startsAtRoot { target = "/" + target }
            guard target.startsAtRoot, !target.pathParts.contains("..") else {
                throw RuntimeError(
                    "CreateContainerError", "mountPath \"\(target)\" must be absolute, without '..'"
                )
            }
            // Every pod gets this mount. Without root, the token is under $MARTLET_VOLUMES.
            if !isIsolated, target == Self.tokenPath { continue }
            guard isIsolated || VolumeDirectory.isBelow(target, volumes.root) else {
                throw RuntimeError(
                    "CreateContainerError",
                    "volume \"\(name)\" cannot be mounted at \(target): without root the process "
                        + "runtime offers volumes only under $MARTLET_VOLUMES; set mountPath to "
                        + "$(MARTLET_VOLUMES)/\(name)")
            }
            let isReadOnly =
                mount["readOnly"]?.boolValue ?? false || VolumeFiles.isAPIData(volume)
                || CoreV1.Volume(volume).isReadOnly || volumes.isMountedReadOnly(name)
                || CoreV1.Volume(volume).image.exists || hasReadOnlyAlias
            var result = Mount(hostPath: source, containerPath: target, isReadOnly: isReadOnly)
            result.propagation = CoreV1.VolumeMount(mount).mountPropagation
            result.isRecursivelyReadOnly = features.isRecursivelyReadOnly(CoreV1.VolumeMount(mount))
            if let id = runtimeImages[name] {
                guard !part.startsAtRoot, !part.pathParts.contains("..") else {
                    throw RuntimeError(
                        "CreateContainerConfigError", "subPath must be relative, without '..'")
                }
                (result.image, result.imageSubPath) = (id, part)
            }
            mounts.append(result)
            if VolumeFiles.isAPIData(volume) { generated.append(result) }
        }
        for outer in generated { makeMountPoints(for: mounts, in: outer) }
        return mounts
    }

    /// An empty variable would mount more of the volume than the pod asks for.
    private func expandedSubPath(
        _ expression: String, _ environment: ContainerEnvironment
    ) throws(RuntimeError) -> String {
        var missing: String?
        let part: String = Expansion.expand(expression) { name in
            if environment[name]?.isEmpty != false { missing = missing ?? name }
            return environment[name]
        }
        // The process runtime has always started such pods.
        guard let missing, image != nil else { return part }
        throw RuntimeError(
            "CreateContainerConfigError", "subPathExpr: missing value for \(missing)")
    }

    /// The runtime cannot make them in a read-only volume. It reports those that fail here.
    private func makeMountPoints(for mounts: [Mount], in outer: Mount) {
        for inner in mounts where inner.components.starts(with: outer.components) {
            let names: [Substring] =
                [outer.hostPath[...]] + inner.components.dropFirst(outer.components.count)
            let path: String = names.joined(separator: "/")
            if Files.exists(path) { continue }
            let isFile: Bool = !Files.isDirectory(inner.hostPath)
            try? VolumeDirectory.makeReadableDirectories(
                isFile ? names.dropLast().joined(separator: "/") : path)
            if isFile { try? Files.write([], to: path) }
        }
    }

    private func subPath(_ part: String, in source: String, pin: String) throws(RuntimeError)
        -> String
    {
        let entry: VolumeTree.Entry = try VolumeTree.open(part, in: source)
        guard isIsolated else { return source + "/" + part }
        do {
            try Files.makeDirectories(pins)
            try VolumeTree.pin(entry, at: pin)
            return Files.resolved(pin) ?? pin
        } catch {
            throw RuntimeError("CreateContainerConfigError", error.description)
        }
    }

    private func identifier(_ json: JSON?) throws(RuntimeError) -> UInt32? {
        guard let number = json?.intValue else { return nil }
        guard let id = UInt32(exactly: number), id != .max else {
            throw RuntimeError("CreateContainerConfigError", "\(number) is not a user or group id")
        }
        return id
    }

    private func setIdentity(
        _ container: JSON, _ result: inout ContainerConfiguration
    ) throws(RuntimeError) {
        let own = container["securityContext"]
        let pod = facts.pod.spec["securityContext"]
        func setting(_ name: String) -> JSON? { own?[name] ?? pod?[name] }
        if own?["privileged"]?.boolValue == true, image == nil {
            throw RuntimeError(
                "CreateContainerError",
                "privileged containers are refused: they would see the cluster's keys")
        }
        result.user = try identifier(setting("runAsUser"))
        result.group = try identifier(setting("runAsGroup"))
        let user: Int64? = result.user.map { Int64($0) } ?? image?.userID
        if setting("runAsNonRoot")?.boolValue == true, user == nil, let name = image?.userName,
            !name.isEmpty
        {
            throw RuntimeError(
                "CreateContainerConfigError",
                "container has runAsNonRoot, and the image's user \"\(name)\" is not numeric")
        }
        let isRoot = user.map { $0 == 0 } ?? (isIsolated || getuid() == 0)
        if setting("runAsNonRoot")?.boolValue == true, isRoot {
            throw RuntimeError(
                "CreateContainerConfigError",
                result.user == nil
                    ? "container has runAsNonRoot and no runAsUser, and would run as root"
                    : "container's runAsUser breaks non-root policy")
        }
        let groups: [JSON] = pod?["supplementalGroups"]?.elements ?? []
        for group in groups + [pod?["fsGroup"] ?? .null] {
            if let id = try identifier(group) { result.supplementalGroups.append(id) }
        }
        let capabilities = own?["capabilities"]
        result.addedCapabilities = (capabilities?["add"]?.elements ?? []).compactMap(\.stringValue)
        result.droppedCapabilities = (capabilities?["drop"]?.elements ?? [])
            .compactMap(\.stringValue)
        // With it, a pod could answer for its neighbours' addresses, or pass their policies.
        if sandbox.isConfined { result.droppedCapabilities.append("NET_RAW") }
        result.isRootReadOnly = own?["readOnlyRootFilesystem"]?.boolValue ?? false
    }
}
