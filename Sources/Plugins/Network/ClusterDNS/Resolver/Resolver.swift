public import Basics

/// Answers DNS requests from the cluster's zone and from upstream answers. It does no IO.
public struct Resolver: Sendable {
    public struct Request: Sendable {
        public var bytes: Bytes
        public var isTCP: Bool
        /// Seconds on a monotonic clock.
        public var now: UInt64
        /// Chooses which of several addresses comes first. Most clients use only that one.
        public var rotation: UInt16

        public init(_ bytes: Bytes, isTCP: Bool = false, now: UInt64 = 0, rotation: UInt16 = 0) {
            self.bytes = bytes
            self.isTCP = isTCP
            self.now = now
            self.rotation = rotation
        }
    }

    public enum Step: Sendable, Equatable {
        case reply(Bytes)
        /// Ask the upstream servers, and pass their answer to `resume`.
        case forward(UpstreamQuery)
        case ignore
    }

    /// A UDP request with a zero id.
    private struct ReplyKey: Hashable {
        var bytes: Bytes
        var rotation: Int?

        func hash(into hasher: inout Hasher) {
            hasher.combine(contentsOf: bytes)
            if let rotation { hasher.combine(rotation) }
        }
    }

    private struct Outcome {
        var step: Step
        /// How many different orders the answers can have.
        var rotations: Int = 1
        /// Upstream TTLs count down, so a reply that has them holds only in this second.
        var second: UInt64?
    }

    private static let aliasesMax: Int = 8
    static let udpBytes: ClosedRange<Int> = 512...4096

    private var zone: ClusterZone
    private var rewrites: [NameRewrite] = []
    private var forwarded: ForwardCache = ForwardCache()
    /// Encoded replies, so that a repeated request is neither parsed nor encoded.
    private var replies: BoundedCache<ReplyKey, Outcome>

    public init(zone: ClusterZone, replyCacheBytes: Int = 8 << 20) {
        self.zone = zone
        replies = BoundedCache(bytesMax: replyCacheBytes)
    }

    public mutating func replace(service key: String, with records: [DNSRecord]) {
        if zone.replace(service: key, with: records) { replies.removeAll() }
    }

    /// In a local cluster, answers for the names in this text of the machine's `/etc/hosts`.
    package mutating func replace(hostsFile text: String) {
        // A Service's key has a slash.
        let records: [DNSRecord]? = zone.machine?.records(ofHostsFile: text, outside: zone.domain)
        replace(service: "hosts", with: records ?? [])
    }

    /// Takes the user's own names and rewrites, in place of the earlier ones.
    package mutating func replace(custom: [CustomNames]) {
        var seen: Set<DNSRecord> = []
        let records: [DNSRecord] = custom.flatMap(\.records).filter { seen.insert($0).inserted }
        zone.replace(custom: records)
        rewrites = custom.flatMap(\.rewrites)
        replies.removeAll()
    }

    public mutating func respond(to request: Request) -> Step {
        guard !request.isTCP, request.bytes.count >= 2 else { return answer(request).step }
        var key = ReplyKey(bytes: request.bytes)
        key.bytes[0] = 0
        key.bytes[1] = 0
        var cached: Outcome? = replies[key]
        if let count = cached?.rotations, count > 1 {
            cached = replies[ReplyKey(bytes: key.bytes, rotation: Int(request.rotation) % count)]
        }
        if let cached, cached.second == nil || cached.second == request.now,
            case .reply(var bytes) = cached.step
        {
            bytes[0] = request.bytes[0]
            bytes[1] = request.bytes[1]
            return .reply(bytes)
        }
        let outcome: Outcome = answer(request)
        guard case .reply(let bytes) = outcome.step else { return outcome.step }
        replies.insert(outcome, for: key, bytes: key.bytes.count + bytes.count)
        if outcome.rotations > 1 {
            key.rotation = Int(request.rotation) % outcome.rotations
            replies.insert(outcome, for: key, bytes: key.bytes.count + bytes.count)
        }
        return outcome.step
    }

    /// Continues after `.forward`. It forwards again if an ExternalName has changed meanwhile.
    public mutating func resume(
        _ request: Request, query: UpstreamQuery, response: DNSMessage
    ) -> Step {
        if forwarded.response(to: query, now: request.now) == nil {
            forwarded.store(response, for: query, now: request.now)
        }
        return answer(request, fetched: [query: response]).step
    }

    private func answer(_ request: Request, fetched: [UpstreamQuery: DNSMessage] = [:]) -> Outcome {
        guard var reply = DNSMessage(header: request.bytes), !reply.flags.contains(.response) else {
            return Outcome(step: .ignore)
        }
        reply.flags.formIntersection([.opcode, .recursionDesired, .checkingDisabled])
        reply.flags.formUnion([.response, .recursionAvailable])
        guard let query = DNSMessage(wire: request.bytes), query.questions.count == 1 else {
            reply.status = reply.flags.isDisjoint(with: .opcode) ? .formatError : .notImplemented
            return Outcome(step: reply.wire.map(Step.reply) ?? .ignore)
        }
        reply.questions = query.questions
        reply.edns = query.edns.map { DNSMessage.EDNS(wantsSignatures: $0.wantsSignatures) }
        reply.status = Self.check(query)
        var outcome = Outcome(step: .ignore)
        let asked: DNSName = query.questions[0].name
        let rewritten: DNSName? = NameRewrite.apply(rewrites, to: asked)
        if reply.status == .success, let outside = resolveInZone(rewritten ?? asked, &reply) {
            let upstream = UpstreamQuery(
                question: DNSRecord(outside.lowercased, query.questions[0].type),
                wantsSignatures: query.edns?.wantsSignatures ?? false,
                disablesChecking: query.flags.contains(.checkingDisabled))
            guard
                let response = forwarded.response(to: upstream, now: request.now)
                    ?? fetched[upstream]
            else { return Outcome(step: .forward(upstream)) }
            // The CNAME of an ExternalName is an answer even when no upstream server responds.
            if response.isConclusive || reply.answers.isEmpty { reply.add(response) }
            outcome.second = request.now
        }
        for index in reply.answers.indices where rewritten != nil {
            if reply.answers[index].name.lowercased == rewritten {
                reply.answers[index].name = asked
            }
        }
        outcome.rotations = reply.rotateAddresses(by: Int(request.rotation))
        let offered = Int(query.edns?.payloadBytes ?? 0)
        let udpMax: Int = min(max(offered, Self.udpBytes.lowerBound), Self.udpBytes.upperBound)
        if let bytes = reply.wire(bytesMax: request.isTCP ? Int(UInt16.max) : udpMax) {
            outcome.step = .reply(bytes)
        }
        return outcome
    }

    private static func check(_ query: DNSMessage) -> DNSMessage.Status {
        guard query.flags.isDisjoint(with: .opcode) else { return .notImplemented }
        if let edns = query.edns, edns.version != 0 { return .badVersion }
        let question: DNSRecord = query.questions[0]
        let isTransfer: Bool = question.type == .axfr || question.type == .ixfr
        return isTransfer || question.recordClass != DNSRecord.internetClass ? .refused : .success
    }

    /// Follows aliases through the zone. Returns the name at which they leave it, if they do.
    private func resolveInZone(_ first: DNSName, _ reply: inout DNSMessage) -> DNSName? {
        var name: DNSName = first
        let type: RecordType = reply.questions[0].type
        for _ in 0...Self.aliasesMax {
            guard let found = zone.lookup(name, type) else { return name }
            reply.flags.insert(.authoritative)
            reply.add(found)
            guard type != .cname, type != .any, let alias = found.answers.first,
                alias.type == .cname
            else { return nil }
            name = DNSName(wire: alias.data)
        }
        reply.status = .serverFailure
        reply.answers = []
        return nil
    }
}

extension DNSMessage {
    fileprivate mutating func add(_ other: DNSMessage) {
        status = other.status
        answers += other.answers
        authorities = other.authorities
        additionals = other.additionals
    }

    /// Rotates the address records at the end of the answers, and returns how many there are.
    fileprivate mutating func rotateAddresses(by rotation: Int) -> Int {
        let start: Int = (answers.lastIndex { $0.type != .a && $0.type != .aaaa } ?? -1) + 1
        let count: Int = answers.count - start
        guard count > 1 else { return 1 }
        let moved: Range<Int> = start..<(start + rotation % count)
        answers += answers[moved]
        answers.removeSubrange(moved)
        return count
    }
}
