package import Basics
package import NetworkFaults

/// Decides from the server's replies which names a client keeps looking up in vain. Pure.
///
/// A client tries a name with each domain of its search list, so most lookups fail before they
/// succeed. All those tries have the same first label, and one success ends their streak.
package struct FailedLookups: Sendable {
    private struct Streak {
        /// The shortest that was tried, which is the one that the program asked for.
        var name: Bytes
        let first: MonotonicTime
        var last: MonotonicTime
        /// The tries of one lookup count once.
        var rounds: Int = 1
    }

    private static let headerBytes: Int = 12
    private static let clientsMax: Int = 1_024
    private static let namesPerClientMax: Int = 16
    private static let roundMilliseconds: UInt64 = 2_000
    private static let graceMilliseconds: UInt64 = 40_000
    private static let memoryMilliseconds: UInt64 = 45_000

    /// By client and first label.
    private var streaks: [IPAddress: [Bytes: Streak]] = [:]

    package init() {}

    /// Only questions for IPv4 addresses count, because programs probe for other records.
    package mutating func note(
        _ reply: Bytes, to client: IPAddress, now: @autoclosure () -> MonotonicTime
    ) {
        guard reply.count > Self.headerBytes else { return }
        let isSuccess: Bool = reply[3] & 0x0F == 0
        if isSuccess, streaks[client] == nil { return }
        let question: ArraySlice<UInt8> = reply[Self.headerBytes...]
        guard let end = question.firstIndex(of: 0), question[end...].starts(with: [0, 0, 1]) else {
            return
        }
        let name: ArraySlice<UInt8> = question[...end]
        let label = Bytes(name.prefix(Int(reply[Self.headerBytes]) + 1))
        if isSuccess {
            streaks[client]?[label] = nil
        } else if var streak = streaks[client]?[label] {
            let time: MonotonicTime = now()
            if name.count < streak.name.count { streak.name = Bytes(name) }
            if time.milliseconds(since: streak.last) >= Self.roundMilliseconds {
                (streak.last, streak.rounds) = (time, streak.rounds + 1)
            }
            streaks[client]?[label] = streak
        } else if streaks.count < Self.clientsMax,
            streaks[client]?.count ?? 0 < Self.namesPerClientMax
        {
            let time: MonotonicTime = now()
            streaks[client, default: [:]][label] = Streak(
                name: Bytes(name), first: time, last: time)
        }
    }

    /// The lookups whose failure has lasted. It forgets those that are no longer tried.
    package mutating func faults(now: MonotonicTime) -> [NetworkFault] {
        streaks = streaks.compactMapValues { all in
            let kept = all.filter {
                now.milliseconds(since: $0.value.last) < Self.memoryMilliseconds
            }
            return kept.isEmpty ? nil : kept
        }
        var result: [NetworkFault] = []
        for (client, all) in streaks {
            for streak in all.values
            where streak.rounds >= 3
                && streak.last.milliseconds(since: streak.first) >= Self.graceMilliseconds
            {
                let subject = NetworkFault.Subject(
                    kind: "Name", namespace: client.description,
                    name: DNSName(wire: streak.name).labels.joined(separator: "."))
                result.append(
                    NetworkFault(
                        .lookups, reason: "LookupFailing", subjects: [subject],
                        message: "it does not resolve"))
            }
        }
        return result
    }
}
