import Basics
import Kinds

/// Finds the tracked UDP flows that a route update has made wrong.
///
/// Rules see only the first packet of a flow. A UDP client that keeps its source port would go on
/// sending to a removed backend, or to none if it started before the Service existed.
public struct StaleFlows: Sendable {
    /// The backends that flows may have, for each UDP frontend that was touched.
    private var valid: [AddressPort: Set<AddressPort>] = [:]

    public init() {}

    public var isEmpty: Bool { valid.isEmpty }

    public mutating func note(old: RouteSet, new: RouteSet) {
        for frontend in old.frontends.keys where frontend.transport == .udp {
            valid[frontend.destination] = []
        }
        var backends: [String: Set<AddressPort>] = [:]
        for (frontend, route) in new.frontends where frontend.transport == .udp {
            backends[route.name] = backends[route.name] ?? route.backends.union(route.draining)
            valid[frontend.destination] = backends[route.name]
        }
    }

    /// Arguments of the `conntrack` commands that delete the stale flows in `conntrack -L` output.
    public func deletions(in listing: String) -> Set<[String]> {
        var commands: Set<[String]> = []
        for line in listing.split(separator: "\n") {
            // The original direction comes first, then the reply: src, dst, sport, dport each.
            let values: [String] = line.split(separator: " ").compactMap { field in
                let parts: [Substring] = field.split(separator: "=")
                let isWanted: Bool =
                    parts.count == 2 && Self.tupleFields.contains(String(parts[0]))
                return isWanted ? String(parts[1]) : nil
            }
            guard values.count == 8, let frontend = Self.parse(values[1], values[3]),
                let backend = Self.parse(values[4], values[6]),
                valid[frontend]?.contains(backend) == false
            else { continue }
            commands.insert([
                "-D", "-p", "udp", "--orig-dst", values[1], "--orig-port-dst", values[3],
                "--reply-src", values[4], "--reply-port-src", values[6],
            ])
        }
        return commands
    }

    func delete(_ family: IPFamily) async throws(ProxyError) {
        let conntrack = try NetworkTool("conntrack", package: "conntrack")
        let list: [String] = ["-L", "-p", "udp", "-f", family.rawValue.lowercased()]
        for arguments in deletions(in: try await conntrack.run(list)) {
            // It also fails when the flows have expired in the meantime.
            _ = try? await conntrack.run(arguments)
        }
    }

    private static let tupleFields: Set<String> = ["src", "dst", "sport", "dport"]

    private static func parse(_ address: String, _ port: String) -> AddressPort? {
        guard let address = IPAddress(address), let port = UInt16(port) else { return nil }
        return AddressPort(address, port)
    }
}
