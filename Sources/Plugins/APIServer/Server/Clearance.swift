import Basics
import Documents
import Fairness
import HTTP
import Objects
import Tokens

/// What authentication, authorization, classification and negotiation decided about requests that
/// differ only in the name of their object. See docs/reference/access.md.
final class Clearance: Sendable {
    /// Everything in a request that those steps read, except the object's name.
    struct Key: Sendable {
        let method: String
        let path: String
        /// How many bytes of `path` name the collection.
        let collectionBytes: Int
        let peer: PeerIdentity?
        let authorization: String
        let accept: String

        /// Nil for a request that is always checked in full. A GET with a query counts as a list.
        init?(_ head: HTTPRequestHead) {
            let isGet: Bool = head.method == "GET"
            let isNamed: Bool = isGet ? head.query.isEmpty : head.method != "POST"
            guard isGet || ["POST", "PUT", "PATCH"].contains(head.method),
                let end: Int = Self.endOfCollection(head.path, isNamed: isNamed)
            else { return nil }
            var (authorization, accept): (String?, String?) = (nil, nil)
            for field in head.headers.fields {
                let name: String = field.name
                if name.hasSameBytes(as: "authorization") {
                    authorization = authorization ?? field.value
                } else if name.hasSameBytes(as: "accept") {
                    accept = accept ?? field.value
                } else if name.utf8.count >= 12 {
                    if name.hasPrefix("impersonate-") || name == "sec-websocket-protocol" {
                        return nil
                    }
                    if isGet, name == "content-length" || name == "transfer-encoding" { return nil }
                }
            }
            (method, path, collectionBytes, peer) = (head.method, head.path, end, head.peer)
            (self.authorization, self.accept) = (authorization ?? "", accept ?? "")
            guard self.accept.utf8.count <= 256, self.authorization.utf8.count <= 4096 else {
                return nil
            }
        }

        /// Nil if the path is long, has escapes or ends with a slash.
        private static func endOfCollection(_ path: String, isNamed: Bool) -> Int? {
            let text: Span<UInt8> = path.utf8.span
            var last: Int = 0
            for index in text.indices {
                if text[index] == UInt8(ascii: "%") { return nil }
                if text[index] == UInt8(ascii: "/") { last = index }
            }
            guard text.count <= 1024, last + 1 < text.count else { return nil }
            return isNamed ? last + 1 : text.count
        }

        /// Empty for a create or a list.
        var name: String {
            var text: String = path
            return text.withUTF8 {
                unsafe String(
                    decoding: UnsafeBufferPointer(rebasing: $0[collectionBytes...]), as: UTF8.self)
            }
        }

        fileprivate var checksum: UInt32 {
            var sum: UInt32 = Self.checksum(path, 0..<collectionBytes, UInt32(method.utf8.count))
            let credential: String = peer?.commonName ?? authorization
            let length: Int = credential.utf8.count
            sum = Self.checksum(credential, max(0, length - 24)..<length, sum)
            return sum &+ UInt32(accept.utf8.count) &+ UInt32(method.utf8.last ?? 0)
        }

        private static func checksum(_ text: String, _ range: Range<Int>, _ sum: UInt32) -> UInt32 {
            var text: String = text
            return text.withUTF8 {
                unsafe CRC32C.checksum(
                    UnsafeRawBufferPointer(UnsafeBufferPointer(rebasing: $0[range])),
                    continuing: sum)
            }
        }

        /// Compares bytes, because `String` equates different forms of one text.
        fileprivate func matches(_ other: borrowing Key) -> Bool {
            guard collectionBytes == other.collectionBytes, method.hasSameBytes(as: other.method),
                accept.hasSameBytes(as: other.accept),
                authorization.hasSameBytes(as: other.authorization), Self.isSame(peer, other.peer)
            else { return false }
            let otherPath: String = other.path
            let (one, two): (Span<UInt8>, Span<UInt8>) = (path.utf8.span, otherPath.utf8.span)
            for index in 0..<collectionBytes where one[index] != two[index] { return false }
            return true
        }

        private static func isSame(_ one: PeerIdentity?, _ two: PeerIdentity?) -> Bool {
            guard let one, let two else { return one == nil && two == nil }
            return one.commonName.hasSameBytes(as: two.commonName)
                && one.organizations.elementsEqual(two.organizations) { $0.hasSameBytes(as: $1) }
        }
    }

    /// The state that the decisions depend on. Each use checks that it still holds.
    struct Grounds: Sendable {
        /// Nil for a certificate.
        let token: TokenService.Standing?
        /// Nil for a member of `system:masters`.
        let rolesVersion: UInt64?
        let flow: FlowControl.Flow
    }

    let key: Key
    let grounds: Grounds
    /// Without a name.
    let info: RequestInfo
    let kind: ResourceKind
    let identity: Identity
    let representation: Representation
    /// For a get that finds its object.
    let success: (headers: HTTPHeaders, durations: Histogram)?

    init(
        _ key: Key, _ grounds: Grounds, _ info: RequestInfo, _ kind: ResourceKind,
        _ identity: Identity, _ representation: Representation,
        success: (headers: HTTPHeaders, durations: Histogram)?
    ) {
        self.key = key
        self.grounds = grounds
        self.info = info
        self.kind = kind
        self.identity = identity
        self.representation = representation
        self.success = success
    }
}

/// Recent clearances. Each has one place, which a newer one may take, so the table never grows.
struct Clearances: Sendable {
    private static let places: Int = 509

    private let table: Locked<[Clearance?]> = Locked(Array(repeating: nil, count: places))

    func find(_ key: borrowing Clearance.Key) -> Clearance? {
        let place: Int = Int(key.checksum) % Self.places
        guard let found: Clearance = table.withLock({ $0[place] }), found.key.matches(key) else {
            return nil
        }
        return found
    }

    func keep(_ clearance: Clearance) {
        let place: Int = Int(clearance.key.checksum) % Self.places
        table.withLock { $0[place] = clearance }
    }
}
