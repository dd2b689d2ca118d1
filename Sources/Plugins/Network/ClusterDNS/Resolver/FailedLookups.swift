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

        /// Whether a name in wire format has the same first label.
        func isFor(_ other: Span<UInt8>) -> Bool {
            let own: Span<UInt8> = name.span
            let length = Int(own[0]) + 1
            let count: Int = min(own.count, length)
            guard count == min(other.count, length) else { return false }
            for index in 0..<count where own[index] != other[index] { return false }
            return true
        }

        mutating func noteFailure(of tried: ArraySlice<UInt8>, at time: MonotonicTime) {
            if tried.count < name.count { name = Bytes(tried) }
            if time.milliseconds(since: last) >= roundMilliseconds {
                (last, rounds) = (time, rounds + 1)
            }
        }
    }

    private static let headerBytes: Int = 12
    private static let clientsMax: Int = 1_024
    private static let namesPerClientMax: Int = 16
    private static let roundMilliseconds: UInt64 = 2_000
    private static let graceMilliseconds: UInt64 = 40_000
    private static let memoryMilliseconds: UInt64 = 45_000

    /// A client's streaks differ in their first labels.
    private var streaks: [IPAddress: [Streak]] = [:]

    package init() {}

    /// Only questions for IPv4 addresses count, because programs probe for other records.
    package mutating func note(
        _ reply: Bytes, to client: IPAddress, now: @autoclosure () -> MonotonicTime
    ) {
        let bytes: Span<UInt8> = reply.span
        guard bytes.count > Self.headerBytes else { return }
        let isSuccess: Bool = bytes[3] & 0x0F == 0
        if isSuccess, streaks.isEmpty { return }
        var end: Int = Self.headerBytes
        while end < bytes.count, bytes[end] != 0 { end += 1 }
        guard end + 2 < bytes.count, bytes[end + 1] == 0, bytes[end + 2] == 1 else { return }
        let range: Range<Int> = Self.headerBytes..<end + 1
        let name: Span<UInt8> = bytes.extracting(range)
        let slot: [IPAddress: [Streak]].Index? = streaks.index(forKey: client)
        if let slot, let index = streaks.values[slot].firstIndex(where: { $0.isFor(name) }) {
            if isSuccess {
                streaks.values[slot].remove(at: index)
            } else {
                streaks.values[slot][index].noteFailure(of: reply[range], at: now())
            }
        } else if !isSuccess, streaks.count < Self.clientsMax,
            slot.map({ streaks.values[$0].count }) ?? 0 < Self.namesPerClientMax
        {
            let time: MonotonicTime = now()
            streaks[client, default: []].append(
                Streak(name: Bytes(reply[range]), first: time, last: time))
        }
    }

    /// The lookups whose failure has lasted. It forgets those that are no longer tried.
    package mutating func faults(now: MonotonicTime) -> [NetworkFault] {
        streaks = streaks.compactMapValues { all in
            let kept = all.filter {
                now.milliseconds(since: $0.last) < Self.memoryMilliseconds
            }
            return kept.isEmpty ? nil : kept
        }
        var result: [NetworkFault] = []
        for (client, all) in streaks {
            for streak in all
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
