public import Basics
public import Keyspace
public import Raft

/// Raft's membership and the members' particulars: the keyspace's `membership` blob, which every
/// replica holds alike as of its applied entry.
public struct ClusterMembers: Sendable, Hashable {
    static let formatVersion: UInt8 = 3

    public var membership: Membership
    /// Sorted by id; everyone in `membership` and nobody else.
    public var members: [ReplicaMember]

    /// Sorted by member and kind.
    public private(set) var alarms: [ClusterAlarm] = []

    public init(membership: Membership, members: [ReplicaMember]) {
        self.membership = membership
        self.members = members.sorted { $0.id < $1.id }
    }

    /// A new cluster: all vote.
    public init(initial members: [ReplicaMember]) {
        self.init(membership: Membership(voters: members.map(\.id)), members: members)
    }

    public static let none = ClusterMembers(membership: Membership(voters: []), members: [])

    public func member(_ id: UInt64) -> ReplicaMember? { members.first { $0.id == id } }
    public func member(named name: String) -> ReplicaMember? { members.first { $0.name == name } }

    /// A record of addresses, less the members that have another one in `later`.
    func without(movedIn later: ClusterMembers) -> ClusterMembers {
        var rest: ClusterMembers = self
        rest.members.removeAll { own in
            later.member(own.id).map { $0.peerAddress != own.peerAddress } ?? false
        }
        return rest
    }

    /// The members after a committed change. The context of a step that adds somebody, or changes
    /// what is known of a member, is that member, encoded.
    mutating func apply(
        _ change: MembershipChange, _ next: Membership
    ) throws(DecodingFailure) {
        for step in change.steps where !step.context.isEmpty {
            var reader = ByteReader(step.context)
            let member = try ReplicaMember(from: &reader)
            members.removeAll { $0.id == member.id }
            members.append(member)
        }
        members = members.filter { next.contains($0.id) }.sorted { $0.id < $1.id }
        membership = next
        alarms.removeAll { $0.memberID != 0 && !next.contains($0.memberID) }
    }

    /// Whether the voters without a space alarm are no quorum. An alarm of member 0 is everybody's.
    public var isOutOfSpace: Bool {
        let short: [UInt64] = alarms.filter { $0.kind == .noSpace }.map(\.memberID)
        guard !short.isEmpty else { return false }
        return short.contains(0) || !membership.isQuorum { !short.contains($0) }
    }

    /// Whether the replicas' states differ, and nobody can say which one is right.
    public var isCorrupt: Bool { alarms.contains { $0.kind == .corrupt } }

    /// Member 0 stands for nobody that is known.
    mutating func apply(_ change: AlarmChange) {
        let alarm = ClusterAlarm(memberID: change.memberID, kind: change.kind)
        alarms.removeAll { $0 == alarm }
        guard change.isRaised, change.memberID == 0 || membership.contains(change.memberID)
        else { return }
        alarms.append(alarm)
        alarms.sort { ($0.memberID, $0.kind.rawValue) < ($1.memberID, $1.kind.rawValue) }
    }

    public func encoded() -> Bytes {
        var writer = ByteWriter()
        writer.write(Self.formatVersion)
        membership.encode(to: &writer)
        writer.writeVarint(UInt64(members.count))
        for member in members { member.encode(to: &writer) }
        writer.writeVarint(UInt64(alarms.count))
        for alarm in alarms {
            writer.writeVarint(alarm.memberID)
            writer.write(alarm.kind.rawValue)
        }
        return writer.bytes
    }

    /// As of the keyspace's applied entry; nil if it does not say.
    init?(of keyspace: Keyspace) throws {
        guard let blob = try keyspace.meta(Keyspace.membershipName), !blob.isEmpty else {
            return nil
        }
        try self.init(decoding: blob)
    }

    public init(decoding bytes: Bytes) throws(DecodingFailure) {
        var reader = ByteReader(bytes)
        let version = try reader.readByte("membership format")
        guard version == Self.formatVersion else {
            throw reader.failure("membership format", "unknown version \(version)")
        }
        membership = try Membership(from: &reader)
        let count = try reader.readVarint("members")
        guard count <= UInt64(reader.remaining) else {
            throw reader.failure("members", "input ends early")
        }
        members = []
        for _ in 0..<count { members.append(try ReplicaMember(from: &reader)) }
        for _ in 0..<(try reader.readVarint("alarms")) {
            let memberID = try reader.readVarint("alarm member")
            let raw = try reader.readByte("alarm kind")
            guard let kind = AlarmChange.Kind(rawValue: raw) else {
                throw reader.failure("alarm kind", "\(raw) is not known")
            }
            alarms.append(ClusterAlarm(memberID: memberID, kind: kind))
        }
        try reader.expectEnd("membership")
    }
}

/// An alarm that is on.
public struct ClusterAlarm: Sendable, Hashable {
    public var memberID: UInt64
    public var kind: AlarmChange.Kind

    public init(memberID: UInt64, kind: AlarmChange.Kind) {
        self.memberID = memberID
        self.kind = kind
    }
}

extension Membership {
    /// Whether the other voters are no quorum.
    func depends(on member: UInt64) -> Bool { !isQuorum { $0 != member } }
}
