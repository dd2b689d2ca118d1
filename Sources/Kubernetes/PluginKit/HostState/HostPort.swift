public import Basics
import Host
import Kinds
public import Objects

/// A port on which a program of the host listens.
public struct HostPort: Sendable, Hashable {
    /// Of a Node: the ports of Martlet's own processes, as in `6443/TCP,8472/UDP`.
    public static let servedAnnotation: String = "martlet.io/served-ports"
    /// Of a Node: the ports on which any program listens at the node's address.
    public static let listeningAnnotation: String = "martlet.io/listening-ports"

    private static let annotatedMax: Int = 1_000

    public let number: UInt16
    public let isUDP: Bool
    /// Nil stands for every address of the host.
    public let address: IPAddress?

    public init(_ number: UInt16, isUDP: Bool = false, at address: IPAddress? = nil) {
        self.number = number
        self.isUDP = isUDP
        self.address = address?.value == 0 ? nil : address
    }

    /// As in `6443/TCP`.
    public var name: String { "\(number)/\(isUDP ? "UDP" : "TCP")" }

    /// Whether a packet for this address of the host reaches the port. Nil asks for any address.
    public func isOpen(at other: IPAddress?) -> Bool {
        address == nil || other == nil || address == other
    }

    /// The ports in one of a Node's annotations; nil if the Node does not have it.
    public static func listed(_ annotation: String, of node: Object) -> [HostPort]? {
        node.annotation(annotation)?.split(separator: ",").prefix(annotatedMax).compactMap { text in
            let parts: [Substring] = text.split(separator: "/")
            guard parts.count == 2, let number = UInt16(parts[0]) else { return nil }
            return HostPort(number, isUDP: parts[1] == "UDP")
        }
    }

    /// The annotations of the Node with this address.
    public static func annotations(
        served: [HostPort], listening: [HostPort], at address: IPAddress?,
        nodePorts: ClosedRange<Int>? = nil
    ) -> [String: String] {
        func text(_ ports: [HostPort]) -> String {
            let sorted: [HostPort] = Set(ports.map { HostPort($0.number, isUDP: $0.isUDP) })
                .sorted { ($0.number, $0.name) < ($1.number, $1.name) }
            return sorted.prefix(annotatedMax).map(\.name).joined(separator: ",")
        }
        let usual: ClosedRange<Int> = ServiceDefaults.nodePorts
        // A node port is also opened on loopback. Clients' UDP sockets come and go.
        let own: [HostPort] = served.filter {
            $0.isOpen(at: address) || (nodePorts ?? usual).contains(Int($0.number))
        }
        let others: [HostPort] = listening.filter {
            $0.isOpen(at: address) && !($0.isUDP && Int($0.number) > usual.upperBound)
        }
        return [servedAnnotation: text(own), listeningAnnotation: text(others)]
    }

    /// The listening sockets of this network namespace.
    public static func listening() -> [HostPort] {
        (listeningOnTCP() ?? listening(inTables: ["tcp", "tcp6"]))
            + listening(inTables: ["udp", "udp6"])
    }

    /// Asks for the listeners alone, whereas `/proc/net/tcp` walks all of the kernel's connections.
    package static func listeningOnTCP() -> [HostPort]? {
        var ports: [HostPort] = []
        for family: UInt8 in [2, 10] {
            // SOCK_DIAG_BY_FAMILY for TCP, in the state LISTEN.
            let request: Bytes =
                [family, 6, 0, 0] + Netlink.bytes(UInt32(1 << 10)) + Bytes(repeating: 0, count: 48)
            var answers: [Bytes] = []
            do {
                try NetlinkSocket(.socketDiagnostics).ask(20, request) { answers.append(Bytes($1)) }
            } catch {
                return nil
            }
            for answer in answers where answer.count >= 24 {
                var address = Bytes(answer[8..<(family == 2 ? 12 : 24)])
                if address.starts(with: Bytes(repeating: 0, count: 10) + [255, 255]) {
                    address.removeFirst(12)
                }
                let number: UInt16 = UInt16(answer[4]) << 8 | UInt16(answer[5])
                ports.append(HostPort(number, at: IPAddress(bytes: address)))
            }
        }
        return ports
    }

    package static func listening(inTables tables: [String]) -> [HostPort] {
        tables.flatMap { (table: String) -> [HostPort] in
            // The kernel lists listening TCP sockets before the connections.
            let bytes: Bytes = (try? Files.read("/proc/net/" + table, bytesMax: 1 << 20)) ?? []
            return listening(in: bytes, isUDP: table.hasPrefix("udp"))
        }
    }

    /// Parses a socket table of `/proc/net`.
    package static func listening(in table: Bytes, isUDP: Bool) -> [HostPort] {
        var ports: [HostPort] = []
        for line in table.split(separator: UInt8(ascii: "\n")).dropFirst() {
            let fields: [String] = line.split(separator: UInt8(ascii: " "), maxSplits: 4).prefix(4)
                .map { String(decoding: $0, as: UTF8.self) }
            guard fields.count == 4, fields[3] == (isUDP ? "07" : "0A") else {
                guard isUDP else { break }
                continue
            }
            let local: [Substring] = fields[1].split(separator: ":")
            guard local.count == 2, let number = UInt16(local[1], radix: 16),
                let value = UInt128(local[0], radix: 16)
            else { continue }
            // An address is printed as 32-bit words, each in the host's byte order.
            var words: [UInt32] = [96, 64, 32, 0].map {
                UInt32(truncatingIfNeeded: value >> $0).bigEndian
            }
            if local[0].count == 8 || words.starts(with: [0, 0, 0xffff]) { words.removeFirst(3) }
            let bytes: Bytes = words.flatMap { IPAddress(v4: $0).bytes }
            ports.append(HostPort(number, isUDP: isUDP, at: IPAddress(bytes: bytes)))
        }
        return ports
    }
}
