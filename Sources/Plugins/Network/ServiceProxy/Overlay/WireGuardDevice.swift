import Basics
import Glibc
import Host
package import KernelState
import NIOCore
import PluginParameters

/// A WireGuard interface of the kernel, or else of `wireguard-go`. Both outlive this process.
package struct WireGuardDevice: Sendable {
    let name: String

    /// Why this host cannot have one, or nil. It runs no program and loads no module.
    package static var obstacle: String? {
        guard HostProgram.find("wg") != nil else { return "install the package wireguard-tools" }
        let release = Files.kernelText("/proc/sys/kernel/osrelease")?.filter { !$0.isNewline }
        let module = release.map { "/lib/modules/\($0)/kernel/drivers/net/wireguard" }
        if Files.exists("/sys/module/wireguard") || module.map(Files.exists) == true { return nil }
        guard HostProgram.find("wireguard-go") != nil else {
            return "load the kernel module wireguard, or install the package wireguard-go"
        }
        return Files.exists("/dev/net/tun") ? nil : "wireguard-go needs /dev/net/tun"
    }

    /// Leaves a working device and its sessions as they are. Returns its state.
    func create(_ identity: WireGuardIdentity?, ip: NetworkTool) async throws(KernelError)
        -> WireGuardState
    {
        guard let identity else { throw KernelError("host.json has no WireGuard key") }
        let present: WireGuardState? = unsafe if_nametoindex(name) == 0 ? nil : try? await state()
        if let present, let own = present.own, own == WireGuardContact(of: identity) {
            return present
        }
        if let obstacle = Self.obstacle { throw KernelError(obstacle) }
        if present == nil {
            _ = try? await ip.run(["link", "delete", name])
            do { try await ip.run(["link", "add", name, "type", "wireguard"]) } catch {
                guard let program = HostProgram.find("wireguard-go") else { throw error }
                // It goes into the background, and ends when its device is deleted.
                try await NetworkTool("setsid", package: "util-linux")
                    .run(["--wait", "env", "-i", program, name])
            }
        }
        // Only then does wireguard-go report a port that is taken.
        try await ip.run(["link", "set", name, "up"])
        try await wg(
            ["set", name, "listen-port", "\(identity.port)", "private-key", "/proc/self/fd/0"],
            input: [identity.secret])
        return try await state()
    }

    func state() async throws(KernelError) -> WireGuardState {
        if let state = try? await onThread({ try WireGuardState.read(device: name) }) {
            return state
        }
        // The program names the cause, and removes the socket of a `wireguard-go` that has died.
        return WireGuardState(dump: try await wg(["show", name, "dump"]), now: .now())
    }

    func change(_ arguments: [String]) async throws(KernelError) {
        if !arguments.isEmpty { try await wg(["set", name] + arguments) }
    }

    /// Sends each address an empty datagram for the discard port.
    ///
    /// Only unanswered data makes WireGuard shake hands early. With keepalives alone, a peer that
    /// has restarted could not reach a host behind NAT for two minutes.
    func probe(_ addresses: [IPAddress]) {
        let descriptor = socket(AF_INET, Int32(SOCK_DGRAM.rawValue | SOCK_CLOEXEC.rawValue), 0)
        guard descriptor >= 0 else { return }
        defer { close(descriptor) }
        for address in addresses {
            let target = try? SocketAddress(ipAddress: address.description, port: 9)
            _ = unsafe target?.withSockAddr {
                unsafe sendto(descriptor, "", 0, Int32(MSG_DONTWAIT), $0, socklen_t($1))
            }
        }
    }

    @discardableResult
    private func wg(_ arguments: [String], input: [String] = []) async throws(KernelError) -> String
    {
        try await NetworkTool("wg", package: "wireguard-tools").run(arguments, input: input)
    }
}

extension OverlayPlan {
    var wireGuardDevice: WireGuardDevice? {
        mode == .wireguard ? device.map { WireGuardDevice(name: $0) } : nil
    }

    /// Why this host does not reach some of these peers. Empty in another pod network.
    package func wireGuardProblems(_ peers: [Peer]) async throws(KernelError) -> [String] {
        guard let device = wireGuardDevice else { return [] }
        guard let state = try? await device.state(), state.own == own.contact else {
            let cause = WireGuardDevice.obstacle ?? "see network/network.log"
            throw KernelError("WireGuard is not running on \(device.name): \(cause)")
        }
        let reached = Set(state.links.values.filter(\.isUp).flatMap(\.ranges))
        return peers.filter { !reached.contains($0.podRange) }.map { peer in
            guard let contact = peer.contact else { return "\(peer.name) has no WireGuard key" }
            let address = peer.externalAddress ?? peer.address
            return "no WireGuard handshake with \(peer.name) (UDP \(address):\(contact.port))"
        }
    }
}
