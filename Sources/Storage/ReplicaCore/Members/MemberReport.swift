public import Basics
public import Raft

/// What a member knows of itself and of the others, made when somebody asks for the store's status.
/// The bytes are in docs/internals/formats/peer-protocol.md.
public struct MemberReport: Sendable, Hashable {
    /// A member as the reporting one knows it.
    public struct Entry: Sendable, Hashable {
        public var member: ReplicaMember
        /// False also if the member has not connected since the reporting one started.
        public var isWitness: Bool = false
        /// In a leader's report: whether it has heard from the member within an election timeout
        /// or two.
        public var isHeard: Bool = false
        /// In a leader's report: the member answers, but its durable index has stopped moving.
        public var isStalled: Bool = false
        /// In a leader's report: the last entry that the member has acknowledged; 0 if unknown.
        public var matchIndex: UInt64 = 0

        public init(_ member: ReplicaMember) {
            self.member = member
        }
    }

    /// 0 while the replica waits for its replacement.
    public var memberID: UInt64 = 0
    /// 0 while it is unknown, or the member is out of service.
    public var leaderID: UInt64 = 0
    public var term: UInt64 = 0
    public var commitIndex: UInt64 = 0
    public var appliedIndex: UInt64 = 0
    /// This and `fileBytes` are 0 while the member has no valid keyspace.
    public var revision: UInt64 = 0
    public var fileBytes: UInt64 = 0
    /// Why the store cannot rely on this member now; empty if it can.
    public var problem: String = ""
    public var membership: Membership = Membership(voters: [])
    /// All members, the reporting one too.
    public var entries: [Entry] = []

    public init() {}

    /// The body of a report frame.
    public func encoded() -> Bytes {
        var writer = ByteWriter()
        for number in [memberID, leaderID, term, commitIndex, appliedIndex, revision, fileBytes] {
            writer.writeVarint(number)
        }
        writer.writeCounted(Bytes(problem.utf8))
        membership.encode(to: &writer)
        writer.writeVarint(UInt64(entries.count))
        for entry in entries {
            entry.member.encode(to: &writer)
            let flags: UInt64 = (entry.isWitness ? 1 : 0) | (entry.isHeard ? 2 : 0)
            writer.writeVarint(flags | (entry.isStalled ? 4 : 0))
            writer.writeVarint(entry.matchIndex)
        }
        return writer.bytes
    }

    /// Ignores bytes after the known fields, so that a later release can add some.
    public init(decoding bytes: Bytes) throws(DecodingFailure) {
        var reader = ByteReader(bytes)
        memberID = try reader.readVarint("member id")
        leaderID = try reader.readVarint("leader id")
        term = try reader.readVarint("term")
        commitIndex = try reader.readVarint("commit index")
        appliedIndex = try reader.readVarint("applied index")
        revision = try reader.readVarint("revision")
        fileBytes = try reader.readVarint("file size")
        problem = try reader.readText("problem")
        membership = try Membership(from: &reader)
        for _ in 0..<(try reader.readVarint("members")) {
            var entry = Entry(try ReplicaMember(from: &reader))
            let flags: UInt64 = try reader.readVarint("member flags")
            (entry.isWitness, entry.isHeard) = (flags & 1 != 0, flags & 2 != 0)
            entry.isStalled = flags & 4 != 0
            entry.matchIndex = try reader.readVarint("match index")
            entries.append(entry)
        }
    }
}
