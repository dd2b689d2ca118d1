import AgentCore
import Basics
import Documents
import Glibc
import Host
import PluginSettings

/// Keeps a node's pods connected when something else on the host changes their bridge. Blocking.
private final class BridgeKeeper: Sendable {
    private static let forwardingFile: String = "/proc/sys/net/ipv4/ip_forward"
    /// Where containerd and CRI-O, and where cri-dockerd, keep the answers of CNI plugins.
    private static let resultFolders: [String] = [
        "/var/lib/cni/results", "/var/lib/cni/cache/results",
    ]

    private let network: PodNetwork
    /// The interface index of the bridge that all pods are known to be on. A pod's start also
    /// makes a missing bridge, so one that exists may lack the older pods.
    private let connectedIndex: Locked<UInt32?> = Locked(nil)

    init(_ network: PodNetwork) { self.network = network }

    /// Returns a sentence for each repair. Does nothing on a node without connected pods.
    func repair() throws -> [String] {
        guard network.isIsolated, network.node.cni == nil else { return [] }
        let lacksBridge = network.lacksBridge
        let lacksForwarding = Files.kernelText(Self.forwardingFile) == "0\n"
        guard lacksBridge || lacksForwarding || index != connectedIndex.withLock({ $0 }) else {
            return []
        }
        // A stop removes the links before the bridge, so this order never undoes one.
        let links = try podLinks()
        var repairs: [String] = []
        if lacksBridge, !links.isEmpty {
            try network.makeBridge()
            repairs.append("the bridge \(network.bridge) was gone or down, and is restored")
        }
        let current = index
        if try connect(links) { repairs.append("pods are connected to \(network.bridge) again") }
        connectedIndex.withLock { $0 = current }
        if lacksForwarding, !links.isEmpty {
            try Files.write(Bytes("1".utf8), to: Self.forwardingFile)
            repairs.append("net.ipv4.ip_forward was off, and is on again")
        }
        return repairs
    }

    private var index: UInt32 { unsafe if_nametoindex(network.bridge) }

    /// The host's ends of the pods' links.
    private func podLinks() throws -> Set<String> {
        let prefix = network.bridge + "-"
        var names = PodNetwork.links(prefix)
        for folder in Self.resultFolders {
            for file in try Files.entriesIfPresent(folder) where file.hasPrefix(prefix) {
                // The file of a pod that is starting or stopping may be incomplete or gone.
                guard let text = try Files.readTextIfPresent("\(folder)/\(file)"),
                    let list = (try? JSON.parse(Bytes(text.utf8)))?.path("result", "interfaces")
                else { continue }
                names += list.elements.filter { $0["sandbox"] == nil }.map { $0.string("name") }
            }
        }
        return Set(names.filter { unsafe $0 != network.bridge && if_nametoindex($0) != 0 })
    }

    /// Returns whether any of the links was on no bridge.
    private func connect(_ links: Set<String>) throws -> Bool {
        if links.isEmpty { return false }
        let listing = try HostProgram.output("ip", ["-json", "link", "show", "type", "veth"])
        let loose = try JSON.parse(Bytes(listing.utf8)).elements.filter { $0["master"] == nil }
            .map { $0.string("ifname") }.filter(links.contains)
        if loose.isEmpty { return false }
        let commands = loose.map {
            "link set \($0) master \(network.bridge)\nlink set \($0) type bridge_slave hairpin on\n"
        }
        try HostProgram.output("ip", ["-batch", "-"], input: Bytes(commands.joined().utf8))
        return true
    }
}

extension RuntimeHost {
    /// Repairs the network every few seconds until the task is cancelled. `warn` gets the reason
    /// and the message of an event.
    package func keepConnected(_ network: PodNetwork, warn: (String, String) -> Void) async {
        let keeper = BridgeKeeper(network)
        var told: String?
        while (try? await Task.sleep(for: .seconds(5))) != nil {
            do throws(RuntimeError) {
                let repairs = try await blocking { try keeper.repair() }
                for repair in repairs { warn("RuntimeRepaired", repair) }
                told = nil
            } catch {
                if Task.isCancelled || told == error.message { continue }
                told = error.message
                warn("NetworkNotReady", "cannot check or repair the pods' links: \(error.message)")
            }
        }
    }
}
