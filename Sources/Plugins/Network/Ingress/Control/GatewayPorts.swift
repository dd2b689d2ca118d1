import Basics
import HTTP
import IngressRoutes
import Logging
import NIOCore

/// The sockets of Gateway listeners on ports other than the ingress's own.
struct GatewayPorts {
    private let proxy: Proxy
    private let addresses: [String]
    private let datagramAddresses: [String]
    private let log: Logger
    private var channels: [ListenerSocket: [any Channel]] = [:]
    private var failures: [ListenerSocket: (message: String, retry: MonotonicTime)] = [:]

    init(proxy: Proxy, addresses: [String], datagramAddresses: [String], log: Logger) {
        self.proxy = proxy
        self.addresses = addresses
        self.datagramAddresses = datagramAddresses
        self.log = log
    }

    /// Opens these ports and closes the others, whose connections go on. Returns each port's
    /// failure. A port that is taken is tried again by a call two seconds later.
    mutating func open(_ wanted: Set<ListenerSocket>) async -> [ListenerSocket: String?] {
        for port in channels.keys where !wanted.contains(port) {
            for channel in channels.removeValue(forKey: port) ?? [] { try? await channel.close() }
        }
        failures = failures.filter { wanted.contains($0.key) }
        for port in wanted where channels[port] == nil {
            if let retry = failures[port]?.retry, MonotonicTime.now() < retry { continue }
            await bind(port)
        }
        return Dictionary(uniqueKeysWithValues: wanted.map { ($0, failures[$0]?.message) })
    }

    private mutating func bind(_ socket: ListenerSocket) async {
        var bound: [any Channel] = []
        do {
            let shared: [String] = socket.isUDP ? datagramAddresses : addresses
            for address in socket.address.map({ [$0.description] }) ?? shared {
                bound.append(
                    socket.isUDP
                        ? try await proxy.relayDatagrams(
                            host: address, port: socket.port, gatewayAddress: socket.address)
                        : try await proxy.listen(
                            host: address, port: socket.port, isTLS: false, servesIngresses: false))
            }
            for channel in bound { try await channel.setOption(.autoRead, value: true).get() }
            (channels[socket], failures[socket]) = (bound, nil)
        } catch {
            for channel in bound { try? await channel.close() }
            let reason: Substring = ConnectFailure.text(error).trimmingPrefix("connect: ")
            let message: String = "cannot listen on port \(socket.port): \(reason)"
            if failures[socket]?.message != message { log.warning("a Gateway \(message)") }
            failures[socket] = (message, .now().advanced(milliseconds: 2_000))
        }
    }
}
