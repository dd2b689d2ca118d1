import Basics
import Glibc
import NIOCore

/// One question from the pod network.
enum Probe: Hashable {
    /// Looks up a name at this name server.
    case lookup(IPAddress, name: String)
    /// Connects to the HTTPS port.
    case connection(IPAddress)
    /// An ICMP echo in an IP packet of this size.
    case echo(IPAddress, bytes: Int)

    private static let timeoutMilliseconds: UInt64 = 1_500

    /// Sends all at once, and returns those that were answered. Blocks.
    static func answered(_ probes: [Probe], from namespace: ProbeNamespace) throws -> Set<Probe> {
        var waiting: [(probe: Probe, socket: Int32, id: Bytes)] = []
        var sockets: [Int32] = []
        defer { for socket in sockets { close(socket) } }
        for probe in probes {
            let socket = try probe.openSocket(in: namespace)
            sockets.append(socket)
            // With a new id, no firewall takes the probe for part of an established flow.
            let id: Bytes = [.random(in: 0...255), .random(in: 0...255)]
            try probe.send(on: socket, id: id)
            waiting.append((probe, socket, id))
        }
        var answered: Set<Probe> = []
        let start = MonotonicTime.now()
        while !waiting.isEmpty {
            let spent = MonotonicTime.now().milliseconds(since: start)
            guard spent < timeoutMilliseconds else { break }
            var polled = waiting.map { pollfd(fd: $0.socket, events: $0.probe.event, revents: 0) }
            _ = unsafe poll(&polled, nfds_t(polled.count), Int32(timeoutMilliseconds - spent))
            for (index, state) in polled.enumerated().reversed() where state.revents != 0 {
                let (probe, socket, id) = waiting[index]
                let hasFailed = state.revents != state.events
                guard hasFailed || probe.isAnswered(on: socket, id: id) else { continue }
                if !hasFailed { answered.insert(probe) }
                waiting.remove(at: index)
            }
        }
        return answered
    }

    private var event: Int16 {
        if case .connection = self { Int16(POLLOUT) } else { Int16(POLLIN) }
    }

    private func openSocket(in namespace: ProbeNamespace) throws -> Int32 {
        switch self {
        case .lookup: try namespace.openSocket(SOCK_DGRAM)
        case .connection: try namespace.openSocket(SOCK_STREAM)
        case .echo: try namespace.openSocket(SOCK_RAW, protocol: Int32(IPPROTO_ICMP))
        }
    }

    /// A packet that the kernel refuses stays unanswered.
    private func send(on socket: Int32, id: Bytes) throws {
        let (address, port, message): (IPAddress, Int, Bytes) =
            switch self {
            case .lookup(let address, let name): (address, 53, Self.query(name, id: id))
            case .connection(let address): (address, 443, [])
            case .echo(let address, let bytes): (address, 0, Self.echoRequest(id: id, bytes: bytes))
            }
        let target = try SocketAddress(ipAddress: address.description, port: port)
        _ = unsafe target.withSockAddr { unsafe connect(socket, $0, socklen_t($1)) }
        if !message.isEmpty { _ = unsafe Glibc.send(socket, message, message.count, 0) }
    }

    private func isAnswered(on socket: Int32, id: Bytes) -> Bool {
        if case .connection = self { return true }
        var head = Bytes(repeating: 0, count: 28)
        let count = unsafe recv(socket, &head, head.count, Int32(MSG_TRUNC))
        guard case .echo(_, let bytes) = self else {
            // No error code, and at least one record.
            return count >= head.count && head.starts(with: id) && head[3] & 15 == 0 && head[7] > 0
        }
        // A raw socket gets all ICMP from its peer, behind the IP header.
        return count == bytes && head[20] == 0 && head[24...].starts(with: id)
    }

    private static func query(_ name: String, id: Bytes) -> Bytes {
        var message: Bytes = id + [1, 0, 0, 1, 0, 0, 0, 0, 0, 0]
        for label in name.utf8.split(separator: UInt8(ascii: ".")) {
            message += [UInt8(label.count)] + Bytes(label)
        }
        return message + [0, 0, 1, 0, 1]
    }

    private static func echoRequest(id: Bytes, bytes: Int) -> Bytes {
        // The sequence number is the id's complement, which makes the checksum a constant.
        let header: Bytes = [8, 0, 0xf7, 0xff, id[0], id[1], ~id[0], ~id[1]]
        return header + Bytes(repeating: 0, count: bytes - 20 - header.count)
    }
}
