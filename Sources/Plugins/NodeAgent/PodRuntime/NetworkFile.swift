package import AgentCore
import Basics
import Documents
package import Host
import PluginParameters

extension PodNetwork {
    /// The CNI configuration that attaches pods to the node's bridge. With an `addressFolder` it
    /// names the standard plugins, and otherwise `NetworkPlugin`.
    func cniConfiguration(addressFolder: String?, withPortmap: Bool) -> JSON {
        let first: JSON = addressFolder.map(bridgePlugin) ?? ["type": .string(NetworkPlugin.name)]
        let ports: JSON = ["type": "portmap", "capabilities": ["portMappings": true]]
        return [
            "cniVersion": NetworkPlugin.version, "name": .string(bridge),
            "plugins": .array(withPortmap ? [first, ports] : [first]),
        ]
    }

    private func bridgePlugin(addressFolder: String) -> JSON {
        var ipam: JSON = [
            "type": "host-local", "subnet": .string(range.description),
            "dataDir": .string(addressFolder),
        ]
        if let second = ipv6Range {
            ipam["subnet"] = nil
            ipam["ranges"] = .array([range, second].map { [["subnet": .string("\($0)")]] })
        }
        var bridge: JSON = [
            "type": "bridge", "bridge": .string(self.bridge), "isDefaultGateway": true,
            "hairpinMode": true, "ipMasq": false, "ipam": ipam,
        ]
        bridge["mtu"] = node.mtu.map(JSON.integer)
        return bridge
    }
}

extension ContainerdFiles {
    /// Writes the CNI configuration. Returns whether it was missing or different. Blocking.
    package func writeConfiguration(of network: PodNetwork) throws(FileError) -> Bool {
        let cni: JSON = network.cniConfiguration(
            addressFolder: nil, withPortmap: HostPortKeeper.needsPortmap)
        return try Self.keep(cni.description, at: networks + "/10-martlet.conflist")
    }
}

/// The CNI configuration that Martlet keeps, on request, for somebody else's runtime. Blocking.
package struct NetworkFile: Sendable {
    package static let addressFolder: String = "/run/martlet/addresses"

    private let path: String
    private let network: PodNetwork

    /// A runtime uses the first file of its folder.
    package init(folder: String, network: PodNetwork) {
        path = folder + "/00-martlet.conflist"
        self.network = network
    }

    private var bridge: String? {
        (try? JSON.parse(try Files.read(path)))?["name"]?.stringValue
    }

    /// Returns whether the file changed. Throws rather than take the runtime away from another
    /// cluster that is still running.
    package func write() throws(RuntimeError) -> Bool {
        if let other = bridge, other != network.bridge, PodNetwork.links(other).contains(other) {
            throw RuntimeError(
                "NetworkNotReady",
                "\(path) belongs to another cluster, whose bridge \(other) exists; stop that "
                    + "cluster, or run `martlet reset` for it")
        }
        let json: JSON = network.cniConfiguration(
            addressFolder: Self.addressFolder, withPortmap: true)
        let bytes: Bytes = json.bytes() + [0x0a]
        guard (try? Files.read(path)) != bytes else { return false }
        do {
            try Files.makeDirectories(Files.folder(of: path), mode: 0o755)
            try Files.replace(path, with: bytes, mode: 0o644)
            return true
        } catch {
            throw RuntimeError("NetworkNotReady", "--write-cni-config: \(error)")
        }
    }

    /// Writes the file if it is gone, and returns whether it was.
    package func restore() throws(RuntimeError) -> Bool { Files.exists(path) ? false : try write() }

    package func remove() {
        if bridge == network.bridge { Files.remove(path) }
    }
}
