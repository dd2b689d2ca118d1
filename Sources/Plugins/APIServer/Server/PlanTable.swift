import Basics
import Documents
import HTTP
import Kinds
import Objects

/// Recent plans. Each has one place, which a newer one may take, and keys are short, so the
/// table's memory is bounded.
struct PlanTable: Sendable {
    private static let places: Int = 509

    private let table: Locked<[RequestPlan?]> = Locked(Array(repeating: nil, count: places))
    private let sweptGeneration: Locked<Int> = Locked(0)

    func find(_ key: borrowing PlanKey) -> RequestPlan? {
        let place = Int(key.checksum) % Self.places
        let found: RequestPlan? = table.withLock { $0[place] }
        return found?.key?.matches(key) == true ? found : nil
    }

    /// Also drops the plans that would keep an outdated definition in memory.
    func keep(_ plan: RequestPlan) {
        guard let sum: UInt32 = plan.key?.checksum else { return }
        let generation: Int = Kinds.registry.generation
        let sweeps: Bool = sweptGeneration.withLock {
            exchange(&$0, with: generation) != generation
        }
        table.withLock { table in
            if sweeps { table = table.map { $0?.isOfReplacedKind == true ? nil : $0 } }
            table[Int(sum) % Self.places] = plan
        }
    }
}

/// Everything in a request that its plan depends on.
struct PlanKey: Sendable {
    private let method: String
    private let path: String
    /// Where the object's name is in `path`; empty and at its end if there is none.
    private let gap: Range<Int>
    private let peer: PeerIdentity?
    private let authorization: String
    private let accept: String

    /// Nil for a request whose plan depends on more, and is not kept.
    init?(_ head: HTTPRequestHead, _ query: QueryParameters) {
        guard !query.has("watch"), !query.has("fieldSelector"), !query.has("includeObject"),
            let gap: Range<Int> = Self.placeOfName(in: head.path)
        else { return nil }
        var (authorization, accept): (String?, String?) = (nil, nil)
        let fields: [HTTPHeaders.Field] = head.headers.fields
        // Without the optimizer, an array's iterator allocates at each step.
        for index in 0..<fields.count {
            let field: HTTPHeaders.Field = fields[index]
            let name: String = field.name
            if name.hasSameBytes(as: "authorization") {
                authorization = authorization ?? field.value
            } else if name.hasSameBytes(as: "accept") {
                accept = accept ?? field.value
            } else if name.hasSameBytes(as: "sec-websocket-protocol")
                || name.utf8.first == UInt8(ascii: "i") && name.hasPrefix("impersonate-")
            {
                return nil
            }
        }
        (method, path, self.gap, peer) = (head.method, head.path, gap, head.peer)
        (self.authorization, self.accept) = (authorization ?? "", accept ?? "")
        guard method.utf8.count <= 8, self.accept.utf8.count <= 256,
            self.authorization.utf8.count <= 4096
        else { return nil }
    }

    var hasName: Bool { !gap.isEmpty }

    var name: String {
        var text: String = path
        return text.withUTF8 {
            unsafe String(decoding: UnsafeBufferPointer(rebasing: $0[gap]), as: UTF8.self)
        }
    }

    /// Nil if the path is long, or has escapes or empty parts.
    private static func placeOfName(in path: String) -> Range<Int>? {
        let text: Span<UInt8> = path.utf8.span
        guard text.count <= 1024, !text.isEmpty, text[0] == UInt8(ascii: "/") else { return nil }
        var found: Range<Int> = text.count..<text.count
        // The numbers of the parts that follow the version and that hold the name.
        var (first, wanted): (Int, Int) = (-1, -1)
        var (number, start): (Int, Int) = (0, 1)
        while start <= text.count {
            var end: Int = start
            while end < text.count, text[end] != UInt8(ascii: "/") {
                if text[end] == UInt8(ascii: "%") { return nil }
                end += 1
            }
            guard start < end else { return nil }
            let part: Span<UInt8> = text.extracting(start..<end)
            if number == 0 { first = spells(part, "api") ? 2 : spells(part, "apis") ? 3 : -1 }
            if number == first { wanted = first + (spells(part, "namespaces") ? 3 : 1) }
            if number == wanted { found = start..<end }
            (number, start) = (number + 1, end + 1)
        }
        return found
    }

    private static func spells(_ part: Span<UInt8>, _ word: StaticString) -> Bool {
        guard part.count == word.utf8CodeUnitCount else { return false }
        var index: Int = 0
        while index < part.count, unsafe part[index] == word.utf8Start[index] { index += 1 }
        return index == part.count
    }

    fileprivate var checksum: UInt32 {
        let rest: Int = path.utf8.count - gap.upperBound
        var sum: UInt32 = Self.checksum(
            path, 0..<gap.lowerBound, UInt32(rest << 4 + method.utf8.count))
        let credential: String = peer?.commonName ?? authorization
        let length: Int = credential.utf8.count
        sum = Self.checksum(credential, max(0, length - 24)..<length, sum)
        return sum &+ UInt32(accept.utf8.count) &+ UInt32(method.utf8.first ?? 0)
    }

    private static func checksum(_ text: String, _ range: Range<Int>, _ sum: UInt32) -> UInt32 {
        var text: String = text
        return text.withUTF8 {
            unsafe CRC32C.checksum(
                UnsafeRawBufferPointer(UnsafeBufferPointer(rebasing: $0[range])), continuing: sum)
        }
    }

    /// Compares bytes, because `String` equates different forms of one text.
    fileprivate func matches(_ other: borrowing PlanKey) -> Bool {
        guard method.hasSameBytes(as: other.method), accept.hasSameBytes(as: other.accept),
            authorization.hasSameBytes(as: other.authorization), Self.isSame(peer, other.peer)
        else { return false }
        let (otherPath, otherGap): (String, Range<Int>) = (other.path, other.gap)
        let (one, two): (Span<UInt8>, Span<UInt8>) = (path.utf8.span, otherPath.utf8.span)
        let rest: Int = one.count - gap.upperBound
        guard gap.lowerBound == otherGap.lowerBound, rest == two.count - otherGap.upperBound else {
            return false
        }
        for index in 0..<gap.lowerBound where one[index] != two[index] { return false }
        for index in 0..<rest where one[gap.upperBound + index] != two[otherGap.upperBound + index]
        {
            return false
        }
        return true
    }

    private static func isSame(_ one: PeerIdentity?, _ two: PeerIdentity?) -> Bool {
        guard let one, let two else { return one == nil && two == nil }
        return one.uid.hasSameBytes(as: two.uid) && one.commonName.hasSameBytes(as: two.commonName)
            && one.organizations.elementsEqual(two.organizations) { $0.hasSameBytes(as: $1) }
    }
}
