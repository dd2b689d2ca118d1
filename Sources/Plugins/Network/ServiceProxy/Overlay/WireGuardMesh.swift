package import Basics

/// Decides at which endpoint each peer is tried, and which link carries its pods' packets.
///
/// A link that is up keeps the endpoint that WireGuard has learned, which behind NAT is none that
/// a Node names. Two agents without a link go through the first server that is up. Each sees the
/// same missing handshake, so they need not tell each other.
package struct WireGuardMesh: Sendable {
    /// WireGuard repeats a handshake every 5 seconds, so each endpoint gets two.
    private static let attemptMilliseconds: UInt64 = 10_000

    private let own: OverlayPlan.Peer
    private let subnet: IPNetwork?
    /// By public key, when each link that is not up was first seen so.
    private var downSince: [String: MonotonicTime] = [:]

    /// Peers in `subnet` are tried at their node address before their external one.
    package init(own: OverlayPlan.Peer, subnet: IPNetwork?) {
        self.own = own
        self.subnet = subnet
    }

    /// The links that the device should have, by public key.
    package mutating func links(
        to peers: Set<OverlayPlan.Peer>, servers: Set<String>, given state: WireGuardState,
        now: MonotonicTime
    ) -> [String: WireGuardState.Link] {
        let reachable = peers.sorted { $0.name < $1.name }.compactMap { peer in
            peer.contact.map { (peer: peer, key: $0.key, port: $0.port) }
        }.filter { $0.key != own.contact?.key }
        let relay = reachable.first {
            servers.contains($0.peer.name) && state.links[$0.key]?.isUp == true
        }
        var links: [String: WireGuardState.Link] = [:]
        var relayed: Set<IPNetwork> = []
        // A Node that names another's key only adds its range to that link.
        for (peer, key, port) in reachable {
            var link = state.links[key] ?? WireGuardState.Link()
            let wasRelayed = state.links[key]?.ranges.isEmpty == true
            downSince[key] = link.isUp ? nil : downSince[key] ?? now
            let attempt = now.milliseconds(since: downSince[key] ?? now) / Self.attemptMilliseconds
            if !link.isUp { link.endpoint = "\(address(of: peer, attempt: attempt)):\(port)" }
            link.ranges = links[key]?.ranges ?? []
            if !link.isUp, attempt > 0 || wasRelayed, relay != nil,
                servers.isDisjoint(with: [own.name, peer.name])
            {
                relayed.formUnion(peer.ranges)
            } else {
                link.ranges.formUnion(peer.ranges)
            }
            links[key] = link
        }
        if let relay { links[relay.key]?.ranges.formUnion(relayed) }
        downSince = downSince.filter { links[$0.key] != nil }
        return links
    }

    /// The arguments of `wg set DEVICE` that turn the old links into the new ones.
    package static func changes(
        from old: [String: WireGuardState.Link], to new: [String: WireGuardState.Link]
    ) -> [String] {
        var words = old.keys.filter { new[$0] == nil }.flatMap { ["peer", $0, "remove"] }
        for (key, link) in new where old[key] != link {
            words += ["peer", key, "persistent-keepalive", "25"]
            if old[key]?.endpoint != link.endpoint { words += ["endpoint", link.endpoint] }
            if old[key]?.ranges != link.ranges {
                words += ["allowed-ips", link.ranges.map(\.description).joined(separator: ",")]
            }
        }
        return words
    }

    private func address(of peer: OverlayPlan.Peer, attempt: UInt64) -> IPAddress {
        let isNear = subnet?.contains(peer.address) == true && peer.address != own.address
        let triesInside = attempt.isMultiple(of: 2) == isNear
        return triesInside ? peer.address : peer.externalAddress ?? peer.address
    }
}
