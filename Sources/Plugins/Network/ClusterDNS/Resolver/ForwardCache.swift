import Basics

/// A question for the upstream servers, with the flags that affect its answer.
public struct UpstreamQuery: Sendable, Hashable {
    public let question: DNSRecord
    let wantsSignatures: Bool
    let disablesChecking: Bool

    func message(id: UInt16) -> DNSMessage {
        var message = DNSMessage()
        message.id = id
        message.flags =
            disablesChecking ? [.recursionDesired, .checkingDisabled] : .recursionDesired
        message.questions = [question]
        message.edns = DNSMessage.EDNS(wantsSignatures: wantsSignatures)
        return message
    }
}

/// Upstream answers, kept for their TTL but at most 30 seconds. Times are in seconds.
struct ForwardCache: Sendable {
    private struct Entry {
        let response: DNSMessage
        let expiry: UInt64
    }

    private static let ttlMax: UInt32 = 30

    private var entries: BoundedCache<UpstreamQuery, Entry> = BoundedCache(bytesMax: 4 << 20)

    /// Every record carries the time that the entry has left.
    func response(to query: UpstreamQuery, now: UInt64) -> DNSMessage? {
        guard let entry = entries[query], entry.expiry > now else { return nil }
        var response: DNSMessage = entry.response
        let ttl = UInt32(clamping: entry.expiry - now)
        for index in response.answers.indices { response.answers[index].ttl = ttl }
        for index in response.authorities.indices { response.authorities[index].ttl = ttl }
        for index in response.additionals.indices { response.additionals[index].ttl = ttl }
        return response
    }

    mutating func store(_ response: DNSMessage, for query: UpstreamQuery, now: UInt64) {
        let soa: DNSRecord? = response.authorities.first { $0.type == .soa }
        // A negative answer says how long it holds only through its SOA record (RFC 2308).
        let isPositive: Bool = response.status == .success && !response.answers.isEmpty
        guard response.isConclusive, isPositive || soa != nil else { return }
        var ttl: UInt32 = Self.ttlMax
        if let soa { ttl = min(ttl, soa.data.suffix(4).reduce(0) { $0 << 8 | UInt32($1) }) }
        var bytes: Int = 2 * query.question.name.wire.count
        for record in [response.answers, response.authorities, response.additionals].joined() {
            ttl = min(ttl, record.ttl)
            bytes += record.name.wire.count + record.data.count + 96
        }
        guard ttl > 0 else { return }
        entries.insert(
            Entry(response: response, expiry: now + UInt64(ttl)), for: query, bytes: bytes)
    }
}
