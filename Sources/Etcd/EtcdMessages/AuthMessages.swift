public import Basics
public import Documents
public import Store

/// The requests of `Auth` that are about one user or role, and at most one thing more: a password,
/// or the other's name. Their fields do not collide.
public struct AuthRequest: Sendable, ProtobufDecodable {
    public var name = Bytes()
    /// The password, or the role.
    public var other = Bytes()
    public var hasNoPassword = false

    public static var messageName: String { "auth request" }

    public init(from reader: inout ProtobufReader) throws(DecodingFailure) {
        while let field = try reader.next() {
            switch field {
            case 1: name = try reader.textBytes()
            case 2: other = try reader.textBytes()
            case 3:
                var options = try reader.message("UserAddOptions")
                while let field = try options.next() {
                    if field == 1 { hasNoPassword = try options.bool() } else { try options.skip() }
                }
            default: try reader.skip()
            }
        }
    }
}

/// `AuthUserChangePasswordRequest`, whose third field is not ours: the server hashes.
public struct PasswordRequest: Sendable, ProtobufDecodable {
    public var name = Bytes()
    public var password = Bytes()

    public static var messageName: String { "AuthUserChangePasswordRequest" }

    public init(from reader: inout ProtobufReader) throws(DecodingFailure) {
        while let field = try reader.next() {
            switch field {
            case 1: name = try reader.textBytes()
            case 2: password = try reader.textBytes()
            default: try reader.skip()
            }
        }
    }
}

/// `AuthRoleGrantPermissionRequest`.
public struct GrantPermissionRequest: Sendable, ProtobufDecodable {
    public var role = Bytes()
    public var permission: Permission?

    public static var messageName: String { "AuthRoleGrantPermissionRequest" }

    public init(from reader: inout ProtobufReader) throws(DecodingFailure) {
        while let field = try reader.next() {
            switch field {
            case 1: role = try reader.textBytes()
            case 2: permission = try Permission(within: &reader)
            default: try reader.skip()
            }
        }
    }
}

/// `AuthRoleRevokePermissionRequest`.
public struct RevokePermissionRequest: Sendable, ProtobufDecodable {
    public var role = Bytes()
    public var range: KeyRange

    public static var messageName: String { "AuthRoleRevokePermissionRequest" }

    public init(from reader: inout ProtobufReader) throws(DecodingFailure) {
        var (key, end) = (Bytes(), Bytes())
        while let field = try reader.next() {
            switch field {
            case 1: role = try reader.textBytes()
            case 2: key = try reader.bytes()
            case 3: end = try reader.bytes()
            default: try reader.skip()
            }
        }
        range = KeyRange(start: key, end: KeyRange.End(spelled: end))
    }
}

extension Permission: ProtobufDecodable, ProtobufEncodable {
    public static var messageName: String { "Permission" }

    public init(from reader: inout ProtobufReader) throws(DecodingFailure) {
        var kind = Kind.read
        var (key, end) = (Bytes(), Bytes())
        while let field = try reader.next() {
            switch field {
            case 1:
                guard let known = Kind(rawValue: UInt8(clamping: try reader.unsigned())) else {
                    throw reader.failure("unknown permission type")
                }
                kind = known
            case 2: key = try reader.bytes()
            case 3: end = try reader.bytes()
            default: try reader.skip()
            }
        }
        self.init(kind, KeyRange(start: key, end: KeyRange.End(spelled: end)))
    }

    public func encode(to writer: inout ProtobufWriter) {
        writer.write(1, UInt64(kind.rawValue))
        writer.write(2, range.start)
        writer.write(3, range.end.spelled)
    }
}

/// What any of the `Auth` calls answers; fields that an answer does not have stay empty.
public struct AuthResponse: Sendable, ProtobufEncodable {
    public var header: ResponseHeader
    /// Users, or roles.
    public var names: [Bytes] = []
    public var permissions: [Permission] = []
    public var token = ""

    public init(header: ResponseHeader) {
        self.header = header
    }

    public func encode(to writer: inout ProtobufWriter) {
        writer.write(1, header)
        for name in names { writer.writeElement(2, name) }
        for permission in permissions { writer.write(2, permission) }
        writer.write(2, token)
    }
}

/// `AuthStatusResponse`.
public struct AuthStatusResponse: Sendable, ProtobufEncodable {
    public var header: ResponseHeader
    public var isEnabled: Bool
    public var revision: UInt64

    public init(header: ResponseHeader, isEnabled: Bool, revision: UInt64) {
        self.header = header
        self.isEnabled = isEnabled
        self.revision = revision
    }

    public func encode(to writer: inout ProtobufWriter) {
        writer.write(1, header)
        writer.write(2, isEnabled)
        writer.write(3, revision)
    }
}
