import AgentCore
import Basics
import Documents
import Glibc
package import Host
import KernelState

/// What CNI plugins have set up for the sandboxes on one bridge, from the runtime's own records.
package struct Attachments: Sendable {
    struct Sandbox: Sendable {
        let id: String
        /// The host's end of its link.
        let link: String
        /// The path of its network namespace.
        let namespace: String?
        let ports: [PortMapping]
    }

    /// Where containerd and CRI-O, and where cri-dockerd, keep the answers of CNI plugins.
    private static let folders: [String] = ["/var/lib/cni/results", "/var/lib/cni/cache/results"]

    private let bridge: String
    /// By path. A complete file never changes.
    private let known: Locked<[String: Sandbox]> = Locked([:])

    init(bridge: String) { self.bridge = bridge }

    /// Removes what a power cut has left of the records of these dead sandboxes, on any network.
    /// The runtime does not sync them, and cannot stop a sandbox whose record is torn. Blocking.
    package static func removeTorn(of sandboxes: Set<String>) throws(FileError) {
        for folder in folders where !sandboxes.isEmpty {
            // A name is that of the network, the sandbox's id and the interface.
            for name in try Files.entriesIfPresent(folder)
            where name.split(separator: "-").contains(where: { sandboxes.contains(String($0)) }) {
                let path: String = "\(folder)/\(name)"
                guard let text: String = try Files.readTextIfPresent(path) else { continue }
                if (try? JSON.parse(Bytes(text.utf8))) == nil { Files.remove(path) }
            }
        }
    }

    /// A sandbox that has ended may still be listed, but its link is gone. Blocking.
    func read() throws -> [Sandbox] {
        let old: [String: Sandbox] = known.withLock { $0 }
        var new: [String: Sandbox] = [:]
        for folder in Self.folders {
            for file in try Files.entriesIfPresent(folder) where file.hasPrefix(bridge + "-") {
                let path: String = "\(folder)/\(file)"
                new[path] = try old[path] ?? Files.readTextIfPresent(path).flatMap(parse)
            }
        }
        // A pod keeps its ports if somebody deletes its record.
        for (path, sandbox) in old where new[path] == nil {
            if unsafe if_nametoindex(sandbox.link) != 0 { new[path] = sandbox }
        }
        known.withLock { [new] in $0 = new }
        return new.values.sorted { $0.id < $1.id }
    }

    /// Reads only the record of the sandbox with this id in the runtime. Blocking.
    func sandbox(_ id: String) -> Sandbox? {
        Self.folders.compactMap { try? Files.readTextIfPresent("\($0)/\(bridge)-\(id)-eth0") }
            .compactMap(parse).first
    }

    /// Nil for the incomplete file of a sandbox that is starting.
    private func parse(_ text: String) -> Sandbox? {
        guard let json = try? JSON.parse(Bytes(text.utf8)),
            let interfaces: [JSON] = json.path("result", "interfaces")?.elements,
            let link = interfaces.first(where: {
                $0["sandbox"] == nil && $0.string("name") != bridge
            })
        else { return nil }
        return Sandbox(
            id: json.string("containerId"), link: link.string("name"),
            namespace: interfaces.compactMap { $0["sandbox"]?.stringValue }.first,
            ports: PortMapping.all(inCNIRecord: json))
    }
}
