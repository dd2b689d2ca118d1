import AgentCore
import Basics
import Documents
import DriverClient
import Host
import PodRuntime

/// The Container Device Interface, for runtimes that do not read its files themselves.
extension DeviceEdits {
    /// A later folder overrides an earlier one.
    package static let cdiFolders: [String] = ["/etc/cdi", "/var/run/cdi"]

    /// Replaces the CDI names by the edits in their specifications. Blocking.
    package mutating func resolveCDI(folders: [String] = cdiFolders) throws {
        guard !cdiDevices.isEmpty else { return }
        var specs: [JSON] = []
        var skipped: String = ""
        for folder in folders {
            for name in try Files.entriesIfPresent(folder)
            where name.hasSuffix(".json") || name.hasSuffix(".yaml") {
                // A broken file matters only to those who need a device of it.
                let path: String = folder + "/" + name
                do {
                    specs.append(try ConfigDocument.parse(try Files.read(path, bytesMax: 4 << 20)))
                } catch {
                    skipped += "; \(path) cannot be read: \(error)"
                }
            }
        }
        var applied: Set<Int> = []
        for name in exchange(&cdiDevices, with: []) {
            func device(in spec: JSON) -> JSON? {
                spec["devices"]?.elements.first {
                    "\(spec.string("kind"))=\($0.string("name"))" == name
                }
            }
            guard let index: Int = specs.lastIndex(where: { device(in: $0) != nil }) else {
                throw DriverError("the CDI device \(name) is in no file of \(folders)\(skipped)")
            }
            if applied.insert(index).inserted { try add(specs[index]["containerEdits"], of: name) }
            try add(device(in: specs[index])?["containerEdits"], of: name)
        }
    }

    private mutating func add(_ edits: JSON?, of name: String) throws {
        guard let edits else { return }
        func unsupported(_ what: String) -> DriverError {
            DriverError("the CDI device \(name) has \(what), which needs containerd 1.7 or CRI-O")
        }
        for member in edits.objectValue ?? JSONObject()
        where !["env", "deviceNodes", "mounts", "additionalGids"].contains(member.key)
            && !member.value.isNull && member.value != []
        {
            throw unsupported(member.key)
        }
        for text in edits.stringList("env") {
            let key: Substring = text.prefix { $0 != "=" }
            environment.append((String(key), String(text.dropFirst(key.count + 1))))
        }
        for node in edits["deviceNodes"]?.elements ?? [] {
            let (path, source): (String, String) = (node.string("path"), node.string("hostPath"))
            nodes.append(
                DeviceNode(
                    hostPath: source.isEmpty ? path : source, containerPath: path,
                    permissions: node.string("permissions")))
        }
        for mount in edits["mounts"]?.elements ?? [] {
            guard ["", "bind", "none"].contains(mount.string("type")) else {
                throw unsupported("a mount of type \(mount.string("type"))")
            }
            mounts.append(
                Mount(
                    hostPath: mount.string("hostPath"),
                    containerPath: mount.string("containerPath"),
                    isReadOnly: mount.stringList("options").contains("ro")))
        }
        let numbers: [Int64] = edits["additionalGids"]?.elements.compactMap(\.intValue) ?? []
        groups += numbers.compactMap { UInt32(exactly: $0) }.filter { $0 != 0 }
    }
}
