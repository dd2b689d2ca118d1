import Basics
import Glibc
import HostState

/// Gives each node port of a host to the first cluster that asks for it. Packet rules cannot tell
/// that another cluster's rules have the same port, so the network processes claim it by name.
package struct NodePortClaims {
    private let scope: String
    private var services: [String: [Frontend]] = [:]
    /// The descriptors of the claims.
    private var held: [String: Int32] = [:]
    /// By Service: the frontends whose port another cluster has.
    package private(set) var refused: [String: [Frontend]] = [:]

    /// Claims in different scopes do not meet.
    package init(scope: String) { self.scope = scope }

    /// A sentence for each Service in `refused`.
    package var conflicts: [String: String] {
        refused.compactMapValues { $0.map(Self.name).min() }.mapValues {
            "node port \($0) \(TakenPorts.foreignCause)"
        }
    }

    /// Takes the new routes of some Services. Returns whether `refused` has changed.
    package mutating func update(_ routes: [String: [ServiceRoute]], retries: Bool) -> Bool {
        var isDue = retries && !refused.isEmpty
        for (key, routes) in routes {
            let frontends = routes.filter { $0.origin == .nodePort }.flatMap(\.frontends)
            guard frontends != services[key, default: []] else { continue }
            services[key] = frontends.isEmpty ? nil : frontends
            isDue = true
        }
        guard isDue else { return false }
        let wanted = Set(services.values.joined().map(Self.name))
        for (name, descriptor) in held where !wanted.contains(name) {
            close(descriptor)
            held[name] = nil
        }
        for name in wanted where held[name] == nil {
            held[name] = HostClaim.take("node-port/\(scope)/\(name)")
        }
        let before = refused
        refused = services.mapValues { [held] in $0.filter { held[Self.name($0)] == nil } }
            .filter { !$0.value.isEmpty }
        return refused != before
    }

    private static func name(_ frontend: Frontend) -> String {
        "\(frontend.destination.port)/\(frontend.transport.rawValue.uppercased())"
    }
}
