public import Basics
public import Documents

/// The requests of `Cluster` that change members and `Maintenance.MoveLeader`'s, whose fields do
/// not collide: `MemberAddRequest` (peer URLs, learner flag), `MemberRemoveRequest` and
/// `MemberPromoteRequest` (id), `MemberUpdateRequest` (id, peer URLs), `MoveLeaderRequest` (id).
public struct MemberChangeRequest: Sendable {
    public var id: UInt64 = 0
    public var peerURLs: [String] = []
    public var isLearner = false

    /// `MemberAddRequest` has its fields at other numbers than the rest.
    public init(protobuf bytes: Bytes, isAddition: Bool) throws(DecodingFailure) {
        var reader = ProtobufReader(bytes, "MemberRequest")
        while let field = try reader.next() {
            switch (field, isAddition) {
            case (1, true), (2, false): peerURLs.append(try reader.text())
            case (2, true): isLearner = try reader.bool()
            case (1, false): id = try reader.unsigned()
            default: try reader.skip()
            }
        }
    }
}

/// `MemberAddResponse`; without `member`, the response to the other changes, where the members have
/// another field number.
public struct MemberChangeResponse: Sendable, ProtobufEncodable {
    public var header: ResponseHeader
    public var member: MemberMessage?
    public var members: [MemberMessage]

    public init(header: ResponseHeader, member: MemberMessage?, members: [MemberMessage]) {
        self.header = header
        self.member = member
        self.members = members
    }

    public func encode(to writer: inout ProtobufWriter) {
        writer.write(1, header)
        if let member { writer.write(2, member) }
        for other in members { writer.write(member == nil ? 2 : 3, other) }
    }
}
