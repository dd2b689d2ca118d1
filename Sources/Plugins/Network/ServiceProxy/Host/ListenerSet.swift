import Basics
import Documents
import HTTP
import HostState
import Logging
import NIOCore

/// Keeps the Services' listeners open.
struct ListenerSet {
    private let group: any EventLoopGroup
    private let reserved: [HostPort]
    private let health: ProxyHealth
    private let log: Logger
    private var services: [String: [AddressPort: HostListener]] = [:]
    /// Health check handlers read their current answer from here.
    private let wanted: Locked<[AddressPort: HostListener]> = Locked([:])
    private var closers: [AddressPort: @Sendable () async -> Void] = [:]
    private var failed: Set<AddressPort> = []

    /// `reserved` ports stay closed, also while the process that they belong to restarts.
    init(group: any EventLoopGroup, reserved: [HostPort], health: ProxyHealth, log: Logger) {
        self.health = health
        self.group = group
        self.reserved = reserved
        self.log = log
    }

    mutating func update(_ updates: [String: CompiledService]) async {
        let old: [AddressPort] = updates.keys.flatMap { services[$0, default: [:]].keys }
        var new: [AddressPort: HostListener] = [:]
        for (key, service) in updates {
            services[key] = service.listeners.isEmpty ? nil : service.listeners
            new.merge(service.listeners) { first, _ in first }
        }
        for address in old where new[address] == nil {
            wanted.withLock { $0[address] = nil }
            failed.remove(address)
            await closers.removeValue(forKey: address)?()
        }
        for (address, listener) in new {
            wanted.withLock { $0[address] = listener }
            if closers[address] == nil { await open(address) }
        }
    }

    mutating func retry() async {
        for address in failed { await open(address) }
    }

    func close() async {
        for closer in closers.values { await closer() }
    }

    private mutating func open(_ address: AddressPort) async {
        let isReserved: Bool = reserved.contains {
            !$0.isUDP && $0.number == address.port && $0.isOpen(at: address.address)
        }
        guard !isReserved else { return }
        do {
            if case .relay(let targets) = wanted.withLock({ $0[address] }) {
                let channel: any Channel = try await TCPRelay.listen(
                    on: address, targets: targets, group: group)
                closers[address] = { try? await channel.close() }
            } else {
                var limits = HTTPLimits()
                limits.drainSeconds = 0
                let server: HTTPServer = try await HTTPServer.start(
                    host: address.address.description, port: Int(address.port), group: group,
                    limits: limits, handler: healthHandler(address))
                closers[address] = { await server.stop() }
            }
            failed.remove(address)
        } catch {
            if failed.insert(address).inserted {
                log.warning("cannot open node port \(address): \(error)")
            }
        }
    }

    private func healthHandler(_ address: AddressPort) -> AsyncHTTPHandler {
        AsyncHTTPHandler(bodyBytesMax: 0) { [wanted, health] _, writer in
            guard
                case .healthCheck(let namespace, let name, let count) =
                    wanted.withLock({ $0[address] })
            else { return writer.respond(status: 503, headers: [:], body: []) }
            let service: JSON = ["namespace": .string(namespace), "name": .string(name)]
            let isHealthy: Bool = health.isHealthy
            let body: JSON = [
                "service": service, "localEndpoints": .integer(Int64(count)),
                "serviceProxyHealthy": .bool(isHealthy),
            ]
            writer.respond(
                status: count > 0 && isHealthy ? 200 : 503,
                headers: [
                    "content-type": "application/json",
                    "x-load-balancing-endpoint-weight": String(count),
                ], body: body.bytes())
        }
    }
}
