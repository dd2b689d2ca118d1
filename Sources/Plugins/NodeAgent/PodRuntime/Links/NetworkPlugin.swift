package import Basics
import Documents
import Host
import KernelState
import Kinds
import PluginParameters

/// Does in the agent what the CNI plugins `bridge`, `host-local` and `loopback` do for a sandbox.
/// Blocking.
package struct NetworkPlugin: Sendable {
    /// What containerd asks of a CNI plugin, as `martlet-shim` passes it on.
    package struct Call: Sendable, Equatable {
        let plugin: String
        package let isRemoval: Bool
        let sandbox: String
        /// The path of the sandbox's network namespace. A removal may have none.
        let namespace: String

        package init(_ message: Bytes) throws {
            let lines: [String] = message.split(separator: 0x0a, omittingEmptySubsequences: false)
                .map { String(decoding: $0, as: UTF8.self) }
            guard lines.count == 4 else { throw HostError("the CNI call is malformed") }
            guard ["ADD", "DEL"].contains(lines[1]) else {
                throw HostError("CNI_COMMAND must be ADD or DEL, not \"\(lines[1])\"")
            }
            guard Self.isSandbox(lines[2]) else {
                throw HostError("CNI_CONTAINERID is not the id of a sandbox")
            }
            (plugin, isRemoval) = (lines[0], lines[1] == "DEL")
            (sandbox, namespace) = (lines[2], lines[3])
        }

        fileprivate init(removing sandbox: String) {
            (plugin, isRemoval, self.sandbox, namespace) = (NetworkPlugin.name, true, sandbox, "")
        }

        fileprivate static func isSandbox(_ name: String) -> Bool {
            name.utf8.count >= linkDigits && name.allSatisfy(\.isHexDigit)
        }

        /// As many as the name of an interface has room for.
        private static let linkDigits: Int = 11

        /// Network managers and firewalls know the prefix `veth`.
        var pair: VethPair {
            VethPair(hostEnd: "veth" + sandbox.prefix(Self.linkDigits), namespace: namespace)
        }
    }

    /// The plugin's type in the CNI configuration.
    static let name: String = "martlet"
    static let version: JSON = "0.4.0"

    private let network: PodNetwork
    private let addresses: AddressFolder

    package init(_ network: PodNetwork, addresses: AddressFolder) {
        self.network = network
        self.addresses = addresses
    }

    /// Returns the exit status of the plugin's program in one byte, and then its output.
    func answer(_ call: Call) -> Bytes {
        do {
            // containerd also calls `loopback`, whose work is done with the rest.
            guard call.plugin == Self.name else {
                return [0] + (["cniVersion": Self.version] as JSON).bytes()
            }
            guard call.isRemoval else { return [0] + (try add(call)).bytes() }
            try remove(call)
            return [0]
        } catch {
            return Self.refusal(error)
        }
    }

    static func refusal(_ error: any Error) -> Bytes {
        // The codes from 100 on are a plugin's own.
        let json: JSON = ["code": 100, "msg": .string(String("\(error)".prefix(500)))]
        return [1] + json.bytes()
    }

    /// After a failure, containerd asks for the removal.
    private func add(_ call: Call) throws -> JSON {
        var given: [(IPAddress, in: IPNetwork)] = []
        for (number, range) in network.ranges.enumerated() {
            given.append(
                (try addresses.allocate(in: range, number: number, for: call.sandbox), range))
            try KernelSettings.enableForwarding(range.family)
        }
        try network.connect(call.pair, addresses: given)
        let interfaces: [JSON] = [
            ["name": .string(network.bridge)], ["name": .string(call.pair.hostEnd)],
            ["name": .string(VethPair.podEnd), "sandbox": .string(call.namespace)],
        ]
        let entries: [JSON] = given.map { address, range in
            [
                "version": address.isIPv6 ? "6" : "4", "interface": 2,
                "address": .string("\(address)/\(range.prefixLength)"),
            ]
        }
        return [
            "cniVersion": Self.version, "interfaces": .array(interfaces), "ips": .array(entries),
        ]
    }

    /// Makes up for the removals that have missed the agent. containerd does not repeat one for a
    /// sandbox that it has forgotten, such as one whose start was cancelled.
    package func removeAll(except sandboxes: Set<String>) throws {
        for owner in try addresses.owners().subtracting(sandboxes) where Call.isSandbox(owner) {
            try remove(Call(removing: owner))
        }
    }

    /// The addresses are free only once no interface has them.
    private func remove(_ call: Call) throws {
        try call.pair.delete()
        try addresses.release(call.sandbox)
    }
}
