package import Basics

/// What `wg show DEVICE dump` says, without the private key.
package struct WireGuardState: Sendable {
    package struct Link: Sendable, Equatable {
        package var endpoint: String = ""
        /// The link gets the packets to these ranges, and may send packets only from them.
        package var ranges: Set<IPNetwork> = []
        /// Whether the last handshake still holds.
        package var isUp: Bool = false

        package init() {}
    }

    /// WireGuard renews a session after 120 seconds, and gives it up after this many.
    private static let sessionSeconds: Int64 = 180

    var own: WireGuardContact?
    /// By public key.
    package var links: [String: Link] = [:]

    package init(dump: String, now: WallTime) {
        for line in dump.split(separator: "\n") {
            let fields = line.split(separator: "\t").map(String.init)
            if fields.count == 4 { own = WireGuardContact("\(fields[1]):\(fields[2])") }
            guard fields.count == 8, let handshake = Int64(fields[4]) else { continue }
            var link = Link()
            link.endpoint = fields[2]
            link.ranges = Set(fields[3].split(separator: ",").compactMap { IPNetwork(String($0)) })
            link.isUp = Self.holds(handshake, now)
            links[fields[0]] = link
        }
    }

    /// Whether the session of a handshake at this second since 1970 still holds.
    static func holds(_ handshake: Int64, _ now: WallTime) -> Bool {
        handshake > max(0, now.seconds - sessionSeconds)
    }
}
