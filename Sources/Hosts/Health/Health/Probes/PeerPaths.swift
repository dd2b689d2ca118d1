package import Basics
package import PluginParameters

/// The paths from this host's pods to those of some other hosts. Pure.
package struct PeerPaths: Sendable {
    /// What one round found for one peer.
    package struct Result: Sendable {
        let heartbeat: Int64
        let passesSmall: Bool
        let passesFullSize: Bool

        package init(heartbeat: Int64, passesSmall: Bool, passesFullSize: Bool) {
            self.heartbeat = heartbeat
            self.passesSmall = passesSmall
            self.passesFullSize = passesFullSize
        }
    }

    private var paths: [String: (small: PathWatch, fullSize: PathWatch)] = [:]

    package init() {}

    var isFailing: Bool { paths.values.contains { $0.fullSize.isFailing } }

    /// Forgets the peers that `results` does not name.
    package mutating func record(_ results: [String: Result], now: MonotonicTime) {
        paths = paths.filter { results[$0.key] != nil }
        for (name, result) in results {
            var (small, fullSize) = paths[name] ?? (PathWatch(), PathWatch())
            let passesAny = result.passesSmall || result.passesFullSize
            // The failures during a block say nothing about sizes.
            if small.isBlocked, passesAny { fullSize = PathWatch() }
            small.record(isAnswered: passesAny, heartbeat: result.heartbeat, now: now)
            fullSize.record(
                isAnswered: result.passesFullSize, heartbeat: result.heartbeat, now: now)
            paths[name] = (small, fullSize)
        }
    }

    /// What is wrong, with its likely cause. `port` is that of the tunnel, if the mode has one.
    package func problem(mode: PodNetworkMode, port: UInt16?) -> String? {
        let blocked = paths.filter(\.value.small.isBlocked).keys.sorted()
        let narrow = paths.filter { $0.value.fullSize.isBlocked && !$0.value.small.isBlocked }
        let traffic =
            port.map { "UDP port \($0) (\(mode == .vxlan ? "VXLAN" : "WireGuard"))" }
            ?? "packets with pod addresses, which direct routes send as they are,"
        var parts: [String] = []
        if !blocked.isEmpty {
            parts.append(
                "its pods cannot reach those on \(blocked.joined(separator: ", ")); a firewall"
                    + " probably blocks \(traffic) between the hosts, or forwarding on one of them")
        }
        if !narrow.isEmpty {
            let names = narrow.keys.sorted().joined(separator: ", ")
            parts.append(
                "its pods lose full-size packets to those on \(names); the network between the"
                    + " hosts probably has a smaller MTU than their interfaces")
        }
        return parts.isEmpty ? nil : parts.joined(separator: "; ")
    }
}
