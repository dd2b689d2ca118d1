package import Basics

/// A page of a bbolt file with its overflow pages, parsed as far as it makes sense.
package struct BoltPage {
    package enum Kind { case branch, leaf, freelist }

    /// Its ranges lie within the page's `bytes`.
    package struct Element {
        package var key: Range<Int>
        package var value: Range<Int>
        package var isBucket: Bool
        var child: Int
    }

    package let kind: Kind
    package let bytes: Bytes
    /// Where `bytes` begin in the file.
    package let offset: Int
    /// Empty for a bucket within its parent's page.
    package let pages: Range<Int>
    /// A damaged element is nil.
    package private(set) var elements: [Element?] = []
    /// Whether the header agrees with the elements, so that none is missing from that list.
    package internal(set) var isWhole: Bool = true

    /// Nil unless `bytes` begin with the header of the page with this number.
    static func kind(of bytes: Bytes, number: Int) -> Kind? {
        guard bytes.count >= BoltFormat.pageHeaderBytes, bytes.number(at: 0, width: 8) == number
        else { return nil }
        return switch UInt16(bytes.number(at: 8, width: 2)) {
        case BoltFormat.PageFlags.branch: .branch
        case BoltFormat.PageFlags.leaf: .leaf
        case BoltFormat.PageFlags.freelist: .freelist
        default: nil
        }
    }

    init(_ kind: Kind, _ bytes: Bytes, offset: Int, pages: Range<Int>) {
        (self.kind, self.bytes, self.offset, self.pages) = (kind, bytes, offset, pages)
        guard kind != .freelist else { return }
        let (header, step): (Int, Int) = (BoltFormat.pageHeaderBytes, BoltFormat.elementBytes)
        let tableEnd: Int = header + Int(bytes.number(at: 10, width: 2)) * step
        // Keys and values follow the table without gaps.
        var expected: Int = tableEnd
        for start in stride(from: header, through: min(tableEnd, bytes.count) - step, by: step) {
            let found: Element? = element(at: start)
            if found?.key.lowerBound != expected { isWhole = false }
            expected = found?.value.upperBound ?? expected
            elements.append(found)
        }
        if tableEnd > bytes.count { isWhole = false }
    }

    private func element(at start: Int) -> Element? {
        func field(_ index: Int) -> Int { Int(bytes.number(at: start + 4 * index, width: 4)) }
        let isLeaf: Bool = kind == .leaf
        let key: Int = start + field(isLeaf ? 1 : 0)
        let value: Int = key + field(isLeaf ? 2 : 1)
        let end: Int = value + (isLeaf ? field(3) : 0)
        guard key < value, end <= bytes.count else { return nil }
        return Element(
            key: key..<value, value: value..<end,
            isBucket: isLeaf && field(0) == BoltFormat.bucketFlag,
            child: isLeaf ? 0 : Int(clamping: bytes.number(at: start + 8, width: 8)))
    }

    /// The tree of an element that is a bucket; nil if it is none, or is damaged.
    package func bucket(_ element: Element) -> BoltPages.Tree? {
        guard element.isBucket, element.value.count >= BoltFormat.bucketBytes else { return nil }
        let root: UInt64 = bytes.number(at: element.value.lowerBound, width: 8)
        guard root == 0 else { return .page(Int(clamping: root)) }
        let rest: Range<Int> = element.value.dropFirst(BoltFormat.bucketBytes)
        let inner = Bytes(bytes[rest])
        guard Self.kind(of: inner, number: 0) == .leaf else { return nil }
        return .inline(BoltPage(.leaf, inner, offset: offset + rest.lowerBound, pages: 0..<0))
    }

    /// Whether it can be the page that a branch lists under `first`. A leaf may be damaged within.
    func fits(first: Bytes?, end: Bytes?) -> Bool {
        guard kind != .freelist else { return false }
        if let first {
            guard case let own?? = elements.first, Bytes(bytes[own.key]) == first else {
                return false
            }
        }
        guard kind == .branch else { return true }
        var keys: [Bytes] = elements.compactMap { $0.map { Bytes(bytes[$0.key]) } }
        if let end { keys.append(end) }
        return isWhole && !elements.isEmpty
            && zip(keys, keys.dropFirst()).allSatisfy { isOrderedBefore($0, $1) }
    }
}
