package import Basics
package import Kinds

/// Deletes tracked UDP flows, so that their next packets pass the NAT rules again.
package enum UDPFlows {
    package typealias End = (address: IPAddress, port: UInt16)
    /// Takes where the client sends to and where that leads, and tells whether this is wrong.
    package typealias Test = (_ frontend: End, _ backend: End) -> Bool

    private static let tupleFields: Set<String> = ["src", "dst", "sport", "dport"]

    /// Arguments of the `conntrack` commands that delete the stale flows in `conntrack -L` output.
    package static func deletions(in listing: String, where isStale: Test) -> Set<[String]> {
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
                isStale(frontend, backend)
            else { continue }
            commands.insert([
                "-D", "-p", "udp", "--orig-dst", values[1], "--orig-port-dst", values[3],
                "--reply-src", values[4], "--reply-port-src", values[6],
            ])
        }
        return commands
    }

    package static func delete(_ family: IPFamily, where isStale: Test) async throws(KernelError) {
        let conntrack = try NetworkTool("conntrack", package: "conntrack")
        let list: [String] = ["-L", "-p", "udp", "-f", family.rawValue.lowercased()]
        for arguments in deletions(in: try await conntrack.run(list), where: isStale) {
            // It also fails when the flows have expired in the meantime.
            _ = try? await conntrack.run(arguments)
        }
    }

    private static func parse(_ address: String, _ port: String) -> End? {
        guard let address = IPAddress(address), let port = UInt16(port) else { return nil }
        return (address, port)
    }
}
