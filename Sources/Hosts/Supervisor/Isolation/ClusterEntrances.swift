package import Basics
import Host
package import HostFiles
import Supervisor

/// The ways from the host into an isolated cluster.
package struct ClusterEntrances {
    /// The packet mark of connections to published ports that stand for the ingress's.
    package static let mark: String = "0x1000"

    /// The ports of the servers, and others that a flag asks for.
    package var required: [UInt16] = []
    /// The ingress's default ports, which another program may have.
    package var optional: [UInt16] = []
    /// The ingress's ports, by the standard port that each stands in for.
    package var ingress: [UInt16: UInt16] = [:]

    private let published: [PublishedPort]
    private let node: IPAddress

    /// `node` is the address of the first node, if there is one.
    package init(published: [PublishedPort], node: IPAddress?) {
        self.published = published
        self.node = node ?? PublishedPort.loopback
    }

    /// The input for `nft`. A published port leads to the node's address, where Services and host
    /// ports take their connections first. The others go on to the listeners on loopback. By
    /// the mark, the network process lets an ingress that is in use come before them all.
    package var rules: [String] {
        let onward = Set(
            published.map { port in
                let number = port.isUDP ? port.port : ingress[port.port] ?? port.port
                return
                    "ip daddr \(node) \(port.transport) dport \(port.port) redirect to :\(number)"
            })
        let marked = Set(published.filter { !$0.isUDP && ingress[$0.port] != nil }.map(\.port))
        var lines: [String] = ["table ip published {"]
        lines += ["chain marks {", "type filter hook output priority -160;"]
        lines += marked.sorted().map {
            "tcp dport \($0) ip daddr \(node) meta mark set meta mark | \(Self.mark)"
        }
        lines += ["}", "chain output {", "type nat hook output priority 90;"]
        return lines + onward.sorted() + ["}", "}", ""]
    }

    /// Opens the ports, and returns lines for the user. Call it inside the namespaces. Blocking.
    package func open() throws -> [String] {
        do { try openOwn(required) } catch {
            throw HostError("\(error)", remedy: .chooseOtherPorts)
        }
        var lines: [String] = []
        if !published.isEmpty {
            try HostProgram.output(
                "nft", ["-f", "-"], input: Bytes(rules.joined(separator: "\n").utf8))
            do { try PublishedPort.open(published, to: node) } catch {
                throw HostError("--publish: \(error)")
            }
            lines.append("published: " + published.map(\.description).joined(separator: " "))
        }
        var reached = ingress
        for number in optional {
            do { try openOwn([number]) } catch {
                reached = reached.filter { $0.value != number }
                lines.append(
                    "warning: the host's port \(number) does not lead to the ingress (\(error));"
                        + " choose another with --ingress-port or --ingress-tls-port")
            }
        }
        let urls = reached.sorted(by: <).map {
            "\($0.key == 80 ? "http" : "https")://\(PublishedPort.loopback):\($0.value)"
        }
        if !urls.isEmpty { lines.append("ingress: " + urls.joined(separator: " ")) }
        return lines
    }

    /// Leaves out those that `--publish` gives the same target, as `8080:80` does.
    private func openOwn(_ numbers: [UInt16]) throws {
        let ports = numbers.map(PublishedPort.init(own:)).filter { own in
            !published.contains {
                $0.collides(with: own) && ingress[$0.port] ?? $0.port == own.port
            }
        }
        if let taken = published.first(where: { ports.contains(where: $0.collides) }) {
            throw HostError("--publish has port \(taken.hostPort)")
        }
        if !ports.isEmpty { try PublishedPort.open(ports, to: PublishedPort.loopback) }
    }
}
