package import Basics
import Documents
import Glibc
import Host
import HostState
import KernelState
import NIOCore
import PluginParameters

/// Asks a device as `wg` does, so that an idle host starts no program.
extension WireGuardState {
    /// Blocking.
    static func read(device: String) throws -> WireGuardState {
        let path: String = "/var/run/wireguard/\(device).sock"
        guard !Files.exists(path) else { return WireGuardState(answer: try ask(path), now: .now()) }
        let socket = try NetlinkSocket(.generic)
        var family: Int = 0
        // CTRL_CMD_GETFAMILY, and then WG_CMD_GET_DEVICE.
        let lookup: Bytes = [3, 1, 0, 0] + Attributes.encode(2, text: "wireguard")
        try socket.ask(16, isDump: false, lookup) { _, body in
            family = Attributes(body.dropFirst(4)).number(1) ?? 0
        }
        var state = WireGuardState(dump: "", now: .now())
        let request: Bytes = [0, 1, 0, 0] + Attributes.encode(2, text: device)
        try socket.ask(UInt16(clamping: family), request) { _, body in
            state.add(Attributes(body.dropFirst(4)), now: .now())
        }
        return state
    }

    /// Parses what `wireguard-go` answers to `get=1`.
    package init(answer: String, now: WallTime) {
        self.init(dump: "", now: now)
        var (secret, peer, port): (String, String, UInt16) = ("", "", 0)
        for line in answer.split(separator: "\n") {
            let value = String(line.drop { $0 != "=" }.dropFirst())
            switch line.prefix(while: { $0 != "=" }) {
            case "private_key": secret = Self.base64(hex: value)
            case "listen_port": port = UInt16(value) ?? 0
            case "public_key":
                peer = Self.base64(hex: value)
                links[peer] = Link()
            case "endpoint": links[peer]?.endpoint = value
            case "allowed_ip": if let range = IPNetwork(value) { links[peer]?.ranges.insert(range) }
            case "last_handshake_time_sec": links[peer]?.isUp = Self.holds(Int64(value) ?? 0, now)
            default: break
            }
        }
        own = WireGuardContact(of: WireGuardIdentity(secret: secret, port: port))
    }

    /// Takes a message of `linux/wireguard.h`. A peer may go on in the next one.
    private mutating func add(_ device: Attributes, now: WallTime) {
        if let key = device[4], let port = device.number(6) {
            own = WireGuardContact("\(Base64.encode(key)):\(port)")
        }
        for peer in device.nested(8).map({ Attributes($0.value) }) {
            guard let key = peer[1].map({ Base64.encode($0) }) else { continue }
            var link: Link = links[key] ?? Link()
            if let seconds = peer.number(6) { link.isUp = Self.holds(Int64(seconds), now) }
            // A `struct sockaddr_in` or `sockaddr_in6`.
            if let raw = peer[4].map({ Bytes($0) }), raw.count >= 16,
                let address = IPAddress(bytes: Bytes(raw.count < 24 ? raw[4..<8] : raw[8..<24]))
            {
                link.endpoint =
                    AddressPort(address, UInt16(raw[2]) << 8 | UInt16(raw[3])).description
            }
            for allowed in peer.nested(9).map({ Attributes($0.value) }) {
                guard let base = allowed.address(2), let length = allowed.number(3),
                    let range = IPNetwork(base, prefixLength: length)
                else { continue }
                link.ranges.insert(range)
            }
            links[key] = link
        }
    }

    private static func base64(hex: String) -> String {
        let digits: Bytes = hex.utf8.compactMap(\.hexValue)
        return Base64.encode(
            (0..<digits.count / 2).map { (index: Int) -> UInt8 in
                digits[2 * index] << 4 | digits[2 * index + 1]
            })
    }

    private static func ask(_ path: String) throws -> String {
        let descriptor = socket(AF_UNIX, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0)
        func require(_ succeeded: Bool) throws {
            if !succeeded { throw FileError(operation: "ask", path: path, code: errno) }
        }
        try require(descriptor >= 0)
        defer { close(descriptor) }
        var limit = timeval(tv_sec: 5, tv_usec: 0)
        for option in [SO_RCVTIMEO, SO_SNDTIMEO] {
            let size = socklen_t(MemoryLayout<timeval>.size)
            try require(unsafe setsockopt(descriptor, SOL_SOCKET, option, &limit, size) == 0)
        }
        let address = try SocketAddress(unixDomainSocketPath: path)
        try require(
            unsafe address.withSockAddr { unsafe connect(descriptor, $0, socklen_t($1)) } == 0)
        try require(unsafe send(descriptor, "get=1\n\n", 7, Int32(MSG_NOSIGNAL)) == 7)
        var (answer, buffer): (Bytes, Bytes) = ([], Bytes(repeating: 0, count: 16_384))
        while answer.suffix(2) != [0x0a, 0x0a] {
            let count: Int = unsafe recv(descriptor, &buffer, buffer.count, 0)
            try require(count > 0)
            answer += buffer[..<count]
        }
        return String(decoding: answer, as: UTF8.self)
    }
}
