// Made by tools/generators/make-messages. Do not edit.
// swift-format-ignore-file

public import Basics
public import Documents
public import Store

public struct EmptyRequest: WireMessage {
    public static var messageName: String { "request without fields" }
    public init() {}
    public init(from reader: inout ProtobufReader) throws(DecodingFailure) {
        while let field: Int = try reader.next() {
            switch field {
            default: try reader.skip()
            }
        }
    }
    public func encode(to writer: inout ProtobufWriter) {
    }
}

public struct HeaderOnlyResponse: WireMessage {
    public static var messageName: String { "response" }
    public var header: ResponseHeader = ResponseHeader()
    public init() {}
    public init(header: ResponseHeader = ResponseHeader()) {
        self.header = header
    }
    public init(from reader: inout ProtobufReader) throws(DecodingFailure) {
        while let field: Int = try reader.next() {
            switch field {
            case 1: header = try ResponseHeader(within: &reader)
            default: try reader.skip()
            }
        }
    }
    public func encode(to writer: inout ProtobufWriter) {
        writer.write(1, header)
    }
}

public struct CompactionRequest: WireMessage {
    public static var messageName: String { "CompactionRequest" }
    public var revision: Int64 = 0
    public var isPhysical: Bool = false
    public init() {}
    public init(revision: Int64 = 0, isPhysical: Bool = false) {
        self.revision = revision
        self.isPhysical = isPhysical
    }
    public init(from reader: inout ProtobufReader) throws(DecodingFailure) {
        while let field: Int = try reader.next() {
            switch field {
            case 1: revision = try reader.signed()
            case 2: isPhysical = try reader.bool()
            default: try reader.skip()
            }
        }
    }
    public func encode(to writer: inout ProtobufWriter) {
        writer.write(1, revision)
        writer.write(2, isPhysical)
    }
}

public struct LeaseGrantRequest: WireMessage {
    public static var messageName: String { "LeaseGrantRequest" }
    public var ttlSeconds: Int64 = 0
    public var id: Int64 = 0
    public init() {}
    public init(ttlSeconds: Int64 = 0, id: Int64 = 0) {
        self.ttlSeconds = ttlSeconds
        self.id = id
    }
    public init(from reader: inout ProtobufReader) throws(DecodingFailure) {
        while let field: Int = try reader.next() {
            switch field {
            case 1: ttlSeconds = try reader.signed()
            case 2: id = try reader.signed()
            default: try reader.skip()
            }
        }
    }
    public func encode(to writer: inout ProtobufWriter) {
        writer.write(1, ttlSeconds)
        writer.write(2, id)
    }
}

public struct LeaseRequest: WireMessage {
    public static var messageName: String { "lease request" }
    public var id: Int64 = 0
    public var wantsKeys: Bool = false
    public init() {}
    public init(id: Int64 = 0, wantsKeys: Bool = false) {
        self.id = id
        self.wantsKeys = wantsKeys
    }
    public init(from reader: inout ProtobufReader) throws(DecodingFailure) {
        while let field: Int = try reader.next() {
            switch field {
            case 1: id = try reader.signed()
            case 2: wantsKeys = try reader.bool()
            default: try reader.skip()
            }
        }
    }
    public func encode(to writer: inout ProtobufWriter) {
        writer.write(1, id)
        writer.write(2, wantsKeys)
    }
}

public struct LeaseResponse: WireMessage {
    public static var messageName: String { "lease response" }
    public var header: ResponseHeader = ResponseHeader()
    public var id: Int64 = 0
    public var ttlSeconds: Int64 = 0
    public var grantedTTLSeconds: Int64 = 0
    public var keys: [Bytes] = []
    public init() {}
    public init(header: ResponseHeader = ResponseHeader(), id: Int64 = 0, ttlSeconds: Int64 = 0, grantedTTLSeconds: Int64 = 0, keys: [Bytes] = []) {
        self.header = header
        self.id = id
        self.ttlSeconds = ttlSeconds
        self.grantedTTLSeconds = grantedTTLSeconds
        self.keys = keys
    }
    public init(from reader: inout ProtobufReader) throws(DecodingFailure) {
        while let field: Int = try reader.next() {
            switch field {
            case 1: header = try ResponseHeader(within: &reader)
            case 2: id = try reader.signed()
            case 3: ttlSeconds = try reader.signed()
            case 4: grantedTTLSeconds = try reader.signed()
            case 5: keys.append(try reader.bytes())
            default: try reader.skip()
            }
        }
    }
    public func encode(to writer: inout ProtobufWriter) {
        writer.write(1, header)
        writer.write(2, id)
        writer.write(3, ttlSeconds)
        writer.write(4, grantedTTLSeconds)
        for one in keys { writer.writeElement(5, one) }
    }
}

public struct ListedLease: WireMessage {
    public static var messageName: String { "LeaseStatus" }
    public var id: Int64 = 0
    public init() {}
    public init(id: Int64 = 0) {
        self.id = id
    }
    public init(from reader: inout ProtobufReader) throws(DecodingFailure) {
        while let field: Int = try reader.next() {
            switch field {
            case 1: id = try reader.signed()
            default: try reader.skip()
            }
        }
    }
    public func encode(to writer: inout ProtobufWriter) {
        writer.write(1, id)
    }
}

public struct LeaseListResponse: WireMessage {
    public static var messageName: String { "LeaseLeasesResponse" }
    public var header: ResponseHeader = ResponseHeader()
    public var leases: [ListedLease] = []
    public init() {}
    public init(header: ResponseHeader = ResponseHeader(), leases: [ListedLease] = []) {
        self.header = header
        self.leases = leases
    }
    public init(from reader: inout ProtobufReader) throws(DecodingFailure) {
        while let field: Int = try reader.next() {
            switch field {
            case 1: header = try ResponseHeader(within: &reader)
            case 2: leases.append(try ListedLease(within: &reader))
            default: try reader.skip()
            }
        }
    }
    public func encode(to writer: inout ProtobufWriter) {
        writer.write(1, header)
        for one in leases { writer.write(2, one) }
    }
}

public struct MemberMessage: WireMessage {
    public static var messageName: String { "Member" }
    public var id: UInt64 = 0
    public var name: String = ""
    public var peerURLs: [String] = []
    public var clientURLs: [String] = []
    public var isLearner: Bool = false
    public init() {}
    public init(id: UInt64 = 0, name: String = "", peerURLs: [String] = [], clientURLs: [String] = [], isLearner: Bool = false) {
        self.id = id
        self.name = name
        self.peerURLs = peerURLs
        self.clientURLs = clientURLs
        self.isLearner = isLearner
    }
    public init(from reader: inout ProtobufReader) throws(DecodingFailure) {
        while let field: Int = try reader.next() {
            switch field {
            case 1: id = try reader.unsigned()
            case 2: name = try reader.text()
            case 3: peerURLs.append(try reader.text())
            case 4: clientURLs.append(try reader.text())
            case 5: isLearner = try reader.bool()
            default: try reader.skip()
            }
        }
    }
    public func encode(to writer: inout ProtobufWriter) {
        writer.write(1, id)
        writer.write(2, name)
        for one in peerURLs { writer.writeElement(3, Bytes(one.utf8)) }
        for one in clientURLs { writer.writeElement(4, Bytes(one.utf8)) }
        writer.write(5, isLearner)
    }
}

public struct MemberListRequest: WireMessage {
    public static var messageName: String { "MemberListRequest" }
    public var isLinearizable: Bool = false
    public init() {}
    public init(isLinearizable: Bool = false) {
        self.isLinearizable = isLinearizable
    }
    public init(from reader: inout ProtobufReader) throws(DecodingFailure) {
        while let field: Int = try reader.next() {
            switch field {
            case 1: isLinearizable = try reader.bool()
            default: try reader.skip()
            }
        }
    }
    public func encode(to writer: inout ProtobufWriter) {
        writer.write(1, isLinearizable)
    }
}

public struct MemberListResponse: WireMessage {
    public static var messageName: String { "MemberListResponse" }
    public var header: ResponseHeader = ResponseHeader()
    public var members: [MemberMessage] = []
    public init() {}
    public init(header: ResponseHeader = ResponseHeader(), members: [MemberMessage] = []) {
        self.header = header
        self.members = members
    }
    public init(from reader: inout ProtobufReader) throws(DecodingFailure) {
        while let field: Int = try reader.next() {
            switch field {
            case 1: header = try ResponseHeader(within: &reader)
            case 2: members.append(try MemberMessage(within: &reader))
            default: try reader.skip()
            }
        }
    }
    public func encode(to writer: inout ProtobufWriter) {
        writer.write(1, header)
        for one in members { writer.write(2, one) }
    }
}

public struct MemberAddRequest: WireMessage {
    public static var messageName: String { "MemberRequest" }
    public var peerURLs: [String] = []
    public var isLearner: Bool = false
    public init() {}
    public init(peerURLs: [String] = [], isLearner: Bool = false) {
        self.peerURLs = peerURLs
        self.isLearner = isLearner
    }
    public init(from reader: inout ProtobufReader) throws(DecodingFailure) {
        while let field: Int = try reader.next() {
            switch field {
            case 1: peerURLs.append(try reader.text())
            case 2: isLearner = try reader.bool()
            default: try reader.skip()
            }
        }
    }
    public func encode(to writer: inout ProtobufWriter) {
        for one in peerURLs { writer.writeElement(1, Bytes(one.utf8)) }
        writer.write(2, isLearner)
    }
}

public struct MemberAddResponse: WireMessage {
    public static var messageName: String { "MemberAddResponse" }
    public var header: ResponseHeader = ResponseHeader()
    public var member: MemberMessage? = nil
    public var members: [MemberMessage] = []
    public init() {}
    public init(header: ResponseHeader = ResponseHeader(), member: MemberMessage? = nil, members: [MemberMessage] = []) {
        self.header = header
        self.member = member
        self.members = members
    }
    public init(from reader: inout ProtobufReader) throws(DecodingFailure) {
        while let field: Int = try reader.next() {
            switch field {
            case 1: header = try ResponseHeader(within: &reader)
            case 2: member = try MemberMessage(within: &reader)
            case 3: members.append(try MemberMessage(within: &reader))
            default: try reader.skip()
            }
        }
    }
    public func encode(to writer: inout ProtobufWriter) {
        writer.write(1, header)
        if let member { writer.write(2, member) }
        for one in members { writer.write(3, one) }
    }
}

public struct MemberChangeRequest: WireMessage {
    public static var messageName: String { "MemberRequest" }
    public var id: UInt64 = 0
    public var peerURLs: [String] = []
    public init() {}
    public init(id: UInt64 = 0, peerURLs: [String] = []) {
        self.id = id
        self.peerURLs = peerURLs
    }
    public init(from reader: inout ProtobufReader) throws(DecodingFailure) {
        while let field: Int = try reader.next() {
            switch field {
            case 1: id = try reader.unsigned()
            case 2: peerURLs.append(try reader.text())
            default: try reader.skip()
            }
        }
    }
    public func encode(to writer: inout ProtobufWriter) {
        writer.write(1, id)
        for one in peerURLs { writer.writeElement(2, Bytes(one.utf8)) }
    }
}

public struct DowngradeInfo: WireMessage {
    public static var messageName: String { "DowngradeInfo" }
    public init() {}
    public init(from reader: inout ProtobufReader) throws(DecodingFailure) {
        while let field: Int = try reader.next() {
            switch field {
            default: try reader.skip()
            }
        }
    }
    public func encode(to writer: inout ProtobufWriter) {
    }
}

public struct StatusResponse: WireMessage {
    public static var messageName: String { "StatusResponse" }
    public var header: ResponseHeader = ResponseHeader()
    public var version: String = ""
    public var fileBytes: Int64 = 0
    public var leaderID: UInt64 = 0
    public var raftIndex: UInt64 = 0
    public var raftTerm: UInt64 = 0
    public var raftAppliedIndex: UInt64 = 0
    public var errors: [String] = []
    public var fileBytesInUse: Int64 = 0
    public var isLearner: Bool = false
    public var storageVersion: String = ""
    public var quotaBytes: Int64 = 0
    public var downgrade: DowngradeInfo? = nil
    public init() {}
    public init(header: ResponseHeader = ResponseHeader(), version: String = "", fileBytes: Int64 = 0, leaderID: UInt64 = 0, raftIndex: UInt64 = 0, raftTerm: UInt64 = 0, raftAppliedIndex: UInt64 = 0, errors: [String] = [], fileBytesInUse: Int64 = 0, isLearner: Bool = false, storageVersion: String = "", quotaBytes: Int64 = 0, downgrade: DowngradeInfo? = nil) {
        self.header = header
        self.version = version
        self.fileBytes = fileBytes
        self.leaderID = leaderID
        self.raftIndex = raftIndex
        self.raftTerm = raftTerm
        self.raftAppliedIndex = raftAppliedIndex
        self.errors = errors
        self.fileBytesInUse = fileBytesInUse
        self.isLearner = isLearner
        self.storageVersion = storageVersion
        self.quotaBytes = quotaBytes
        self.downgrade = downgrade
    }
    public init(from reader: inout ProtobufReader) throws(DecodingFailure) {
        while let field: Int = try reader.next() {
            switch field {
            case 1: header = try ResponseHeader(within: &reader)
            case 2: version = try reader.text()
            case 3: fileBytes = try reader.signed()
            case 4: leaderID = try reader.unsigned()
            case 5: raftIndex = try reader.unsigned()
            case 6: raftTerm = try reader.unsigned()
            case 7: raftAppliedIndex = try reader.unsigned()
            case 8: errors.append(try reader.text())
            case 9: fileBytesInUse = try reader.signed()
            case 10: isLearner = try reader.bool()
            case 11: storageVersion = try reader.text()
            case 12: quotaBytes = try reader.signed()
            case 13: downgrade = try DowngradeInfo(within: &reader)
            default: try reader.skip()
            }
        }
    }
    public func encode(to writer: inout ProtobufWriter) {
        writer.write(1, header)
        writer.write(2, version)
        writer.write(3, fileBytes)
        writer.write(4, leaderID)
        writer.write(5, raftIndex)
        writer.write(6, raftTerm)
        writer.write(7, raftAppliedIndex)
        for one in errors { writer.writeElement(8, Bytes(one.utf8)) }
        writer.write(9, fileBytesInUse)
        writer.write(10, isLearner)
        writer.write(11, storageVersion)
        writer.write(12, quotaBytes)
        if let downgrade { writer.write(13, downgrade) }
    }
}

public struct AlarmRequest: WireMessage {
    public static var messageName: String { "AlarmRequest" }
    public var action: AlarmAction = .get
    public var memberID: UInt64 = 0
    public var kind: AlarmKind = .none
    public init() {}
    public init(action: AlarmAction = .get, memberID: UInt64 = 0, kind: AlarmKind = .none) {
        self.action = action
        self.memberID = memberID
        self.kind = kind
    }
    public init(from reader: inout ProtobufReader) throws(DecodingFailure) {
        while let field: Int = try reader.next() {
            switch field {
            case 1: action = try AlarmAction(within: &reader)
            case 2: memberID = try reader.unsigned()
            case 3: kind = try AlarmKind(within: &reader)
            default: try reader.skip()
            }
        }
    }
    public func encode(to writer: inout ProtobufWriter) {
        writer.write(1, action.rawValue)
        writer.write(2, memberID)
        writer.write(3, kind.rawValue)
    }
}

public struct AlarmMember: WireMessage {
    public static var messageName: String { "AlarmMember" }
    public var memberID: UInt64 = 0
    public var kind: AlarmKind = .none
    public init() {}
    public init(memberID: UInt64 = 0, kind: AlarmKind = .none) {
        self.memberID = memberID
        self.kind = kind
    }
    public init(from reader: inout ProtobufReader) throws(DecodingFailure) {
        while let field: Int = try reader.next() {
            switch field {
            case 1: memberID = try reader.unsigned()
            case 2: kind = try AlarmKind(within: &reader)
            default: try reader.skip()
            }
        }
    }
    public func encode(to writer: inout ProtobufWriter) {
        writer.write(1, memberID)
        writer.write(2, kind.rawValue)
    }
}

public struct AlarmResponse: WireMessage {
    public static var messageName: String { "AlarmResponse" }
    public var header: ResponseHeader = ResponseHeader()
    public var alarms: [AlarmMember] = []
    public init() {}
    public init(header: ResponseHeader = ResponseHeader(), alarms: [AlarmMember] = []) {
        self.header = header
        self.alarms = alarms
    }
    public init(from reader: inout ProtobufReader) throws(DecodingFailure) {
        while let field: Int = try reader.next() {
            switch field {
            case 1: header = try ResponseHeader(within: &reader)
            case 2: alarms.append(try AlarmMember(within: &reader))
            default: try reader.skip()
            }
        }
    }
    public func encode(to writer: inout ProtobufWriter) {
        writer.write(1, header)
        for one in alarms { writer.write(2, one) }
    }
}

public struct HashKVRequest: WireMessage {
    public static var messageName: String { "HashKVRequest" }
    public var revision: Int64 = 0
    public init() {}
    public init(revision: Int64 = 0) {
        self.revision = revision
    }
    public init(from reader: inout ProtobufReader) throws(DecodingFailure) {
        while let field: Int = try reader.next() {
            switch field {
            case 1: revision = try reader.signed()
            default: try reader.skip()
            }
        }
    }
    public func encode(to writer: inout ProtobufWriter) {
        writer.write(1, revision)
    }
}

public struct HashKVResponse: WireMessage {
    public static var messageName: String { "HashKVResponse" }
    public var header: ResponseHeader = ResponseHeader()
    public var hash: UInt32 = 0
    public var compactRevision: Int64 = 0
    public var hashRevision: Int64 = 0
    public init() {}
    public init(header: ResponseHeader = ResponseHeader(), hash: UInt32 = 0, compactRevision: Int64 = 0, hashRevision: Int64 = 0) {
        self.header = header
        self.hash = hash
        self.compactRevision = compactRevision
        self.hashRevision = hashRevision
    }
    public init(from reader: inout ProtobufReader) throws(DecodingFailure) {
        while let field: Int = try reader.next() {
            switch field {
            case 1: header = try ResponseHeader(within: &reader)
            case 2: hash = UInt32(truncatingIfNeeded: try reader.unsigned())
            case 3: compactRevision = try reader.signed()
            case 4: hashRevision = try reader.signed()
            default: try reader.skip()
            }
        }
    }
    public func encode(to writer: inout ProtobufWriter) {
        writer.write(1, header)
        writer.write(2, UInt64(hash))
        writer.write(3, compactRevision)
        writer.write(4, hashRevision)
    }
}

public struct SnapshotResponse: WireMessage {
    public static var messageName: String { "SnapshotResponse" }
    public var header: ResponseHeader = ResponseHeader()
    public var remainingBytes: UInt64 = 0
    public var blob: Bytes = []
    public init() {}
    public init(header: ResponseHeader = ResponseHeader(), remainingBytes: UInt64 = 0, blob: Bytes = []) {
        self.header = header
        self.remainingBytes = remainingBytes
        self.blob = blob
    }
    public init(from reader: inout ProtobufReader) throws(DecodingFailure) {
        while let field: Int = try reader.next() {
            switch field {
            case 1: header = try ResponseHeader(within: &reader)
            case 2: remainingBytes = try reader.unsigned()
            case 3: blob = try reader.bytes()
            default: try reader.skip()
            }
        }
    }
    public func encode(to writer: inout ProtobufWriter) {
        writer.write(1, header)
        writer.write(2, remainingBytes)
        writer.write(3, blob)
    }
}

public struct DowngradeRequest: WireMessage {
    public static var messageName: String { "DowngradeRequest" }
    public var action: UInt64 = 0
    public var version: String = ""
    public init() {}
    public init(action: UInt64 = 0, version: String = "") {
        self.action = action
        self.version = version
    }
    public init(from reader: inout ProtobufReader) throws(DecodingFailure) {
        while let field: Int = try reader.next() {
            switch field {
            case 1: action = try reader.unsigned()
            case 2: version = try reader.text()
            default: try reader.skip()
            }
        }
    }
    public func encode(to writer: inout ProtobufWriter) {
        writer.write(1, action)
        writer.write(2, version)
    }
}

public struct HealthCheckRequest: WireMessage {
    public static var messageName: String { "HealthCheckRequest" }
    public var service: String = ""
    public init() {}
    public init(service: String = "") {
        self.service = service
    }
    public init(from reader: inout ProtobufReader) throws(DecodingFailure) {
        while let field: Int = try reader.next() {
            switch field {
            case 1: service = try reader.text()
            default: try reader.skip()
            }
        }
    }
    public func encode(to writer: inout ProtobufWriter) {
        writer.write(1, service)
    }
}

public struct HealthCheckResponse: WireMessage {
    public static var messageName: String { "HealthCheckResponse" }
    public var status: UInt64 = 0
    public init() {}
    public init(status: UInt64 = 0) {
        self.status = status
    }
    public init(from reader: inout ProtobufReader) throws(DecodingFailure) {
        while let field: Int = try reader.next() {
            switch field {
            case 1: status = try reader.unsigned()
            default: try reader.skip()
            }
        }
    }
    public func encode(to writer: inout ProtobufWriter) {
        writer.write(1, status)
    }
}

public struct UserAddOptions: WireMessage {
    public static var messageName: String { "UserAddOptions" }
    public var hasNoPassword: Bool = false
    public init() {}
    public init(hasNoPassword: Bool = false) {
        self.hasNoPassword = hasNoPassword
    }
    public init(from reader: inout ProtobufReader) throws(DecodingFailure) {
        while let field: Int = try reader.next() {
            switch field {
            case 1: hasNoPassword = try reader.bool()
            default: try reader.skip()
            }
        }
    }
    public func encode(to writer: inout ProtobufWriter) {
        writer.write(1, hasNoPassword)
    }
}

public struct AuthRequest: WireMessage {
    public static var messageName: String { "auth request" }
    public var name: Bytes = []
    public var other: Bytes = []
    public var options: UserAddOptions? = nil
    public init() {}
    public init(name: Bytes = [], other: Bytes = [], options: UserAddOptions? = nil) {
        self.name = name
        self.other = other
        self.options = options
    }
    public init(from reader: inout ProtobufReader) throws(DecodingFailure) {
        while let field: Int = try reader.next() {
            switch field {
            case 1: name = try reader.textBytes()
            case 2: other = try reader.textBytes()
            case 3: options = try UserAddOptions(within: &reader)
            default: try reader.skip()
            }
        }
    }
    public func encode(to writer: inout ProtobufWriter) {
        writer.write(1, name)
        writer.write(2, other)
        if let options { writer.write(3, options) }
    }
}

public struct PasswordRequest: WireMessage {
    public static var messageName: String { "AuthUserChangePasswordRequest" }
    public var name: Bytes = []
    public var password: Bytes = []
    public init() {}
    public init(name: Bytes = [], password: Bytes = []) {
        self.name = name
        self.password = password
    }
    public init(from reader: inout ProtobufReader) throws(DecodingFailure) {
        while let field: Int = try reader.next() {
            switch field {
            case 1: name = try reader.textBytes()
            case 2: password = try reader.textBytes()
            default: try reader.skip()
            }
        }
    }
    public func encode(to writer: inout ProtobufWriter) {
        writer.write(1, name)
        writer.write(2, password)
    }
}

public struct GrantPermissionRequest: WireMessage {
    public static var messageName: String { "AuthRoleGrantPermissionRequest" }
    public var role: Bytes = []
    public var permission: Permission? = nil
    public init() {}
    public init(role: Bytes = [], permission: Permission? = nil) {
        self.role = role
        self.permission = permission
    }
    public init(from reader: inout ProtobufReader) throws(DecodingFailure) {
        while let field: Int = try reader.next() {
            switch field {
            case 1: role = try reader.textBytes()
            case 2: permission = try Permission(within: &reader)
            default: try reader.skip()
            }
        }
    }
    public func encode(to writer: inout ProtobufWriter) {
        writer.write(1, role)
        if let permission { writer.write(2, permission) }
    }
}

public struct RevokePermissionRequest: WireMessage {
    public static var messageName: String { "AuthRoleRevokePermissionRequest" }
    public var role: Bytes = []
    public var key: Bytes = []
    public var rangeEnd: Bytes = []
    public init() {}
    public init(role: Bytes = [], key: Bytes = [], rangeEnd: Bytes = []) {
        self.role = role
        self.key = key
        self.rangeEnd = rangeEnd
    }
    public init(from reader: inout ProtobufReader) throws(DecodingFailure) {
        while let field: Int = try reader.next() {
            switch field {
            case 1: role = try reader.textBytes()
            case 2: key = try reader.bytes()
            case 3: rangeEnd = try reader.bytes()
            default: try reader.skip()
            }
        }
    }
    public func encode(to writer: inout ProtobufWriter) {
        writer.write(1, role)
        writer.write(2, key)
        writer.write(3, rangeEnd)
    }
}

public struct AuthNamesResponse: WireMessage {
    public static var messageName: String { "AuthNamesResponse" }
    public var header: ResponseHeader = ResponseHeader()
    public var names: [Bytes] = []
    public init() {}
    public init(header: ResponseHeader = ResponseHeader(), names: [Bytes] = []) {
        self.header = header
        self.names = names
    }
    public init(from reader: inout ProtobufReader) throws(DecodingFailure) {
        while let field: Int = try reader.next() {
            switch field {
            case 1: header = try ResponseHeader(within: &reader)
            case 2: names.append(try reader.bytes())
            default: try reader.skip()
            }
        }
    }
    public func encode(to writer: inout ProtobufWriter) {
        writer.write(1, header)
        for one in names { writer.writeElement(2, one) }
    }
}

public struct AuthRoleGetResponse: WireMessage {
    public static var messageName: String { "AuthRoleGetResponse" }
    public var header: ResponseHeader = ResponseHeader()
    public var permissions: [Permission] = []
    public init() {}
    public init(header: ResponseHeader = ResponseHeader(), permissions: [Permission] = []) {
        self.header = header
        self.permissions = permissions
    }
    public init(from reader: inout ProtobufReader) throws(DecodingFailure) {
        while let field: Int = try reader.next() {
            switch field {
            case 1: header = try ResponseHeader(within: &reader)
            case 2: permissions.append(try Permission(within: &reader))
            default: try reader.skip()
            }
        }
    }
    public func encode(to writer: inout ProtobufWriter) {
        writer.write(1, header)
        for one in permissions { writer.write(2, one) }
    }
}

public struct AuthenticateResponse: WireMessage {
    public static var messageName: String { "AuthenticateResponse" }
    public var header: ResponseHeader = ResponseHeader()
    public var token: String = ""
    public init() {}
    public init(header: ResponseHeader = ResponseHeader(), token: String = "") {
        self.header = header
        self.token = token
    }
    public init(from reader: inout ProtobufReader) throws(DecodingFailure) {
        while let field: Int = try reader.next() {
            switch field {
            case 1: header = try ResponseHeader(within: &reader)
            case 2: token = try reader.text()
            default: try reader.skip()
            }
        }
    }
    public func encode(to writer: inout ProtobufWriter) {
        writer.write(1, header)
        writer.write(2, token)
    }
}

public struct AuthStatusResponse: WireMessage {
    public static var messageName: String { "AuthStatusResponse" }
    public var header: ResponseHeader = ResponseHeader()
    public var isEnabled: Bool = false
    public var revision: UInt64 = 0
    public init() {}
    public init(header: ResponseHeader = ResponseHeader(), isEnabled: Bool = false, revision: UInt64 = 0) {
        self.header = header
        self.isEnabled = isEnabled
        self.revision = revision
    }
    public init(from reader: inout ProtobufReader) throws(DecodingFailure) {
        while let field: Int = try reader.next() {
            switch field {
            case 1: header = try ResponseHeader(within: &reader)
            case 2: isEnabled = try reader.bool()
            case 3: revision = try reader.unsigned()
            default: try reader.skip()
            }
        }
    }
    public func encode(to writer: inout ProtobufWriter) {
        writer.write(1, header)
        writer.write(2, isEnabled)
        writer.write(3, revision)
    }
}

public struct RecipeRequest: WireMessage {
    public static var messageName: String { "lock or election request" }
    public var name: Bytes = []
    public var lease: Int64 = 0
    public var value: Bytes = []
    public init() {}
    public init(name: Bytes = [], lease: Int64 = 0, value: Bytes = []) {
        self.name = name
        self.lease = lease
        self.value = value
    }
    public init(from reader: inout ProtobufReader) throws(DecodingFailure) {
        while let field: Int = try reader.next() {
            switch field {
            case 1: name = try reader.bytes()
            case 2: lease = try reader.signed()
            case 3: value = try reader.bytes()
            default: try reader.skip()
            }
        }
    }
    public func encode(to writer: inout ProtobufWriter) {
        writer.write(1, name)
        writer.write(2, lease)
        writer.write(3, value)
    }
}

public struct LeaderKey: WireMessage {
    public static var messageName: String { "LeaderKey" }
    public var name: Bytes = []
    public var key: Bytes = []
    public var revision: Int64 = 0
    public var lease: Int64 = 0
    public init() {}
    public init(name: Bytes = [], key: Bytes = [], revision: Int64 = 0, lease: Int64 = 0) {
        self.name = name
        self.key = key
        self.revision = revision
        self.lease = lease
    }
    public init(from reader: inout ProtobufReader) throws(DecodingFailure) {
        while let field: Int = try reader.next() {
            switch field {
            case 1: name = try reader.bytes()
            case 2: key = try reader.bytes()
            case 3: revision = try reader.signed()
            case 4: lease = try reader.signed()
            default: try reader.skip()
            }
        }
    }
    public func encode(to writer: inout ProtobufWriter) {
        writer.write(1, name)
        writer.write(2, key)
        writer.write(3, revision)
        writer.write(4, lease)
    }
}

public struct ProclaimRequest: WireMessage {
    public static var messageName: String { "election request" }
    public var leader: LeaderKey? = nil
    public var value: Bytes = []
    public init() {}
    public init(leader: LeaderKey? = nil, value: Bytes = []) {
        self.leader = leader
        self.value = value
    }
    public init(from reader: inout ProtobufReader) throws(DecodingFailure) {
        while let field: Int = try reader.next() {
            switch field {
            case 1: leader = try LeaderKey(within: &reader)
            case 2: value = try reader.bytes()
            default: try reader.skip()
            }
        }
    }
    public func encode(to writer: inout ProtobufWriter) {
        if let leader { writer.write(1, leader) }
        writer.write(2, value)
    }
}

public struct LockResponse: WireMessage {
    public static var messageName: String { "LockResponse" }
    public var header: ResponseHeader = ResponseHeader()
    public var key: Bytes = []
    public init() {}
    public init(header: ResponseHeader = ResponseHeader(), key: Bytes = []) {
        self.header = header
        self.key = key
    }
    public init(from reader: inout ProtobufReader) throws(DecodingFailure) {
        while let field: Int = try reader.next() {
            switch field {
            case 1: header = try ResponseHeader(within: &reader)
            case 2: key = try reader.bytes()
            default: try reader.skip()
            }
        }
    }
    public func encode(to writer: inout ProtobufWriter) {
        writer.write(1, header)
        writer.write(2, key)
    }
}

public struct CampaignResponse: WireMessage {
    public static var messageName: String { "CampaignResponse" }
    public var header: ResponseHeader = ResponseHeader()
    public var leader: LeaderKey? = nil
    public init() {}
    public init(header: ResponseHeader = ResponseHeader(), leader: LeaderKey? = nil) {
        self.header = header
        self.leader = leader
    }
    public init(from reader: inout ProtobufReader) throws(DecodingFailure) {
        while let field: Int = try reader.next() {
            switch field {
            case 1: header = try ResponseHeader(within: &reader)
            case 2: leader = try LeaderKey(within: &reader)
            default: try reader.skip()
            }
        }
    }
    public func encode(to writer: inout ProtobufWriter) {
        writer.write(1, header)
        if let leader { writer.write(2, leader) }
    }
}

public struct LeaderResponse: WireMessage {
    public static var messageName: String { "LeaderResponse" }
    public var header: ResponseHeader = ResponseHeader()
    public var leader: KeyValue? = nil
    public init() {}
    public init(header: ResponseHeader = ResponseHeader(), leader: KeyValue? = nil) {
        self.header = header
        self.leader = leader
    }
    public init(from reader: inout ProtobufReader) throws(DecodingFailure) {
        while let field: Int = try reader.next() {
            switch field {
            case 1: header = try ResponseHeader(within: &reader)
            case 2: leader = try KeyValue(within: &reader)
            default: try reader.skip()
            }
        }
    }
    public func encode(to writer: inout ProtobufWriter) {
        writer.write(1, header)
        if let leader { writer.write(2, leader) }
    }
}

public struct StoredLease: WireMessage {
    public static var messageName: String { "Lease" }
    public var id: Int64 = 0
    public var ttlSeconds: Int64 = 0
    public var remainingSeconds: Int64 = 0
    public init() {}
    public init(id: Int64 = 0, ttlSeconds: Int64 = 0, remainingSeconds: Int64 = 0) {
        self.id = id
        self.ttlSeconds = ttlSeconds
        self.remainingSeconds = remainingSeconds
    }
    public init(from reader: inout ProtobufReader) throws(DecodingFailure) {
        while let field: Int = try reader.next() {
            switch field {
            case 1: id = try reader.signed()
            case 2: ttlSeconds = try reader.signed()
            case 3: remainingSeconds = try reader.signed()
            default: try reader.skip()
            }
        }
    }
    public func encode(to writer: inout ProtobufWriter) {
        writer.write(1, id)
        writer.write(2, ttlSeconds)
        writer.write(3, remainingSeconds)
    }
}

public struct StoredRole: WireMessage {
    public static var messageName: String { "Role" }
    public var name: Bytes = []
    public var permissions: [Permission] = []
    public init() {}
    public init(name: Bytes = [], permissions: [Permission] = []) {
        self.name = name
        self.permissions = permissions
    }
    public init(from reader: inout ProtobufReader) throws(DecodingFailure) {
        while let field: Int = try reader.next() {
            switch field {
            case 1: name = try reader.bytes()
            case 2: permissions.append(try Permission(within: &reader))
            default: try reader.skip()
            }
        }
    }
    public func encode(to writer: inout ProtobufWriter) {
        writer.write(1, name)
        for one in permissions { writer.write(2, one) }
    }
}

public struct StoredUser: WireMessage {
    public static var messageName: String { "User" }
    public var name: Bytes = []
    public var passwordHash: Bytes = []
    public var roles: [Bytes] = []
    public var options: UserAddOptions? = nil
    public init() {}
    public init(name: Bytes = [], passwordHash: Bytes = [], roles: [Bytes] = [], options: UserAddOptions? = nil) {
        self.name = name
        self.passwordHash = passwordHash
        self.roles = roles
        self.options = options
    }
    public init(from reader: inout ProtobufReader) throws(DecodingFailure) {
        while let field: Int = try reader.next() {
            switch field {
            case 1: name = try reader.bytes()
            case 2: passwordHash = try reader.bytes()
            case 3: roles.append(try reader.bytes())
            case 4: options = try UserAddOptions(within: &reader)
            default: try reader.skip()
            }
        }
    }
    public func encode(to writer: inout ProtobufWriter) {
        writer.write(1, name)
        writer.write(2, passwordHash)
        for one in roles { writer.writeElement(3, one) }
        if let options { writer.write(4, options) }
    }
}
