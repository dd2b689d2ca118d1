import Basics
import Glibc

/// Checks that the pages under one meta page are trees that LMDB can safely read and change: each
/// page has one owner, keys are in order and within their parents' bounds, and all counts agree.
///
/// It reads each page in use once, without LMDB, and keeps one bit a page. Unlike `PageFile.walk`
/// it copies no entry and stops at the first damage.
public struct PageAudit {
    public typealias Raw = UnsafeRawBufferPointer
    /// Gets a key and a value, which are valid during the call. A text that it returns is damage.
    public typealias Visitor = (Raw, Raw) -> String?

    private enum Kind: UInt16 {
        case branch = 1
        case leaf = 2
        case overflow = 4
    }

    @safe private struct Node {
        /// A branch's child. In a leaf, the value's length, and above 32 bits the flags.
        var number: UInt64
        var key: Raw
        /// The value, or the number of its first overflow page.
        var data: Raw
    }

    private static let overflowFlag: UInt64 = 1 << 32

    private let file: PageFile
    private let meta: PageFile.Meta
    private var owned: [UInt64]
    /// Pages that neither the free list nor a tree that was checked has claimed.
    public private(set) var unclaimedPages: UInt64
    private var entries: UInt64 = 0
    /// The keys of the free list are numbers, which do not sort as bytes.
    private var checksOrder: Bool = false

    /// Checks the free list and the main tree of a file without `damageAtOpening`.
    public init(_ file: PageFile, _ meta: PageFile.Meta) throws(PageFile.Damage) {
        (self.file, self.meta) = (file, meta)
        owned = Array(repeating: 0, count: Int(meta.lastPage / 64) + 1)
        unclaimedPages = max(1, meta.lastPage) - 1
        try checkFreeList()
        checksOrder = true
        unsafe try check(meta.main) { _, _ in nil }
    }

    /// Visits all entries of a tree in order.
    public mutating func check(_ tree: PageFile.Tree, _ visit: Visitor) throws(PageFile.Damage) {
        guard tree.depth < 32 else { throw damage(0, "a tree of depth \(tree.depth)") }
        let before: UInt64 = unclaimedPages
        entries = 0
        if tree.root != .max { unsafe try descend(tree.root, tree.depth, nil, nil, visit) }
        guard entries == tree.entries, before - unclaimedPages == tree.pages else {
            throw damage(tree.root == .max ? 0 : tree.root, "a tree differs from its counts")
        }
    }

    /// Each entry is a transaction, with a count and the pages that it freed, in falling order.
    private mutating func checkFreeList() throws(PageFile.Damage) {
        var free: [UInt64] = []
        var last: UInt64?
        let newest: UInt64 = meta.transaction
        unsafe try check(meta.free) { key, value in
            guard key.count == 8, value.count >= 8 else { return "not an entry of the free list" }
            let transaction: UInt64 = unsafe key.loadUnaligned(as: UInt64.self)
            let words: [UInt64] = (0..<value.count / 8).map {
                unsafe value.loadUnaligned(fromByteOffset: 8 * $0, as: UInt64.self)
            }
            guard transaction <= newest, last.map({ $0 < transaction }) ?? true,
                words[0] == words.count - 1,
                zip(words.dropFirst(), words.dropFirst(2)).allSatisfy({ $0 > $1 })
            else { return "the free list is out of order" }
            last = transaction
            free += words.dropFirst()
            return nil
        }
        for number in free { try claim(number) }
    }

    private mutating func descend(
        _ number: UInt64, _ depth: UInt16, _ low: Raw?, _ high: Raw?, _ visit: Visitor
    ) throws(PageFile.Damage) {
        let isLeaf: Bool = depth <= 1
        try claim(number)
        let page: Raw = unsafe try read(number, isLeaf ? .leaf : .branch, bytes: file.pageBytes)
        defer { unsafe page.deallocate() }
        guard let nodes: [Node] = unsafe Self.nodes(of: page, isLeaf: isLeaf) else {
            throw damage(number, "the page's nodes are impossible")
        }
        // The first key of a branch means nothing.
        if checksOrder, unsafe !Self.isOrdered(nodes.dropFirst(isLeaf ? 0 : 1), low, high) {
            throw damage(number, "a key stands out of order")
        }
        if isLeaf {
            entries += UInt64(nodes.count)
            let overflowing: [Node] = nodes.filter { $0.number & Self.overflowFlag != 0 }
            file.readAhead(overflowing.map { unsafe $0.data.loadUnaligned(as: UInt64.self) })
            for node in nodes {
                if let reason = unsafe try take(node, visit) { throw damage(number, reason) }
            }
            return
        }
        file.readAhead(nodes.map(\.number))
        for (index, node) in nodes.enumerated() {
            unsafe try descend(
                node.number, depth - 1, index == 0 ? low : node.key,
                index + 1 < nodes.count ? nodes[index + 1].key : high, visit)
        }
    }

    private mutating func take(_ node: Node, _ visit: Visitor) throws(PageFile.Damage) -> String? {
        guard node.number & Self.overflowFlag != 0 else { return unsafe visit(node.key, node.data) }
        let first: UInt64 = unsafe node.data.loadUnaligned(as: UInt64.self)
        let bytes: Int = PageFile.headerBytes + Int(node.number & 0xffff_ffff)
        try claim(first)
        let content: Raw = unsafe try read(first, .overflow, bytes: bytes)
        defer { unsafe content.deallocate() }
        let pages = unsafe Int(content.load(fromByteOffset: 12, as: UInt32.self))
        guard bytes <= pages * file.pageBytes else { return "a value is longer than its pages" }
        for next in 1..<pages { try claim(first + UInt64(next)) }
        return unsafe visit(node.key, Raw(rebasing: content[PageFile.headerBytes...]))
    }

    /// Nil unless the nodes exactly fill the used part of the page.
    private static func nodes(of page: Raw, isLeaf: Bool) -> [Node]? {
        func short(_ offset: Int) -> Int {
            unsafe Int(page.loadUnaligned(fromByteOffset: offset, as: UInt16.self))
        }
        let (lower, upper) = (short(12), short(14))
        guard lower > PageFile.headerBytes, lower % 2 == 0, lower <= upper, upper <= page.count
        else { return nil }
        var nodes: [Node] = []
        nodes.reserveCapacity(lower / 2)
        var filled: Int = upper
        for place in stride(from: PageFile.headerBytes, to: lower, by: 2) {
            let start: Int = short(place)
            guard start >= upper, start + 8 <= page.count else { return nil }
            let head: UInt64 = unsafe page.loadUnaligned(fromByteOffset: start, as: UInt64.self)
            let keyEnd: Int = start + 8 + Int(head >> 48)
            let dataBytes: Int = head & overflowFlag == 0 ? Int(head & 0xffff_ffff) : 8
            let end: Int = isLeaf ? keyEnd + dataBytes : keyEnd
            guard end <= page.count else { return nil }
            filled += (end - start + 1) & ~1
            unsafe nodes.append(
                Node(
                    number: head & 0xffff_ffff_ffff, key: Raw(rebasing: page[start + 8..<keyEnd]),
                    data: Raw(rebasing: page[keyEnd..<end])))
        }
        return filled == page.count ? nodes : nil
    }

    private static func isOrdered(_ nodes: ArraySlice<Node>, _ low: Raw?, _ high: Raw?) -> Bool {
        guard let first = nodes.first, let last = nodes.last else { return true }
        if let low = unsafe low, unsafe sortsBefore(first.key, low) { return false }
        if let high = unsafe high, unsafe !sortsBefore(last.key, high) { return false }
        return zip(nodes, nodes.dropFirst()).allSatisfy { unsafe sortsBefore($0.key, $1.key) }
    }

    private mutating func claim(_ number: UInt64) throws(PageFile.Damage) {
        guard number >= 2, number <= meta.lastPage else {
            throw damage(0, "there is no page \(number)")
        }
        let (word, bit): (Int, UInt64) = (Int(number / 64), 1 << (number % 64))
        guard owned[word] & bit == 0 else { throw damage(number, "the page has two owners") }
        owned[word] |= bit
        unclaimedPages -= 1
    }

    /// The caller deallocates the result.
    private func read(_ number: UInt64, _ kind: Kind, bytes: Int) throws(PageFile.Damage) -> Raw {
        let offset: UInt64 = number * UInt64(file.pageBytes)
        guard offset + UInt64(bytes) <= file.fileBytes else {
            throw damage(number, "the page lies beyond the end of the file")
        }
        let page = UnsafeMutableRawBufferPointer.allocate(byteCount: bytes, alignment: 8)
        let isRead: Bool =
            unsafe pread(file.descriptor, page.baseAddress, bytes, off_t(offset)) == bytes
        guard isRead, unsafe page.load(as: UInt64.self) == number,
            unsafe page.load(fromByteOffset: 10, as: UInt16.self) & 0xff == kind.rawValue
        else {
            unsafe page.deallocate()
            throw damage(number, isRead ? "expected a \(kind) page" : "the page cannot be read")
        }
        return Raw(page)
    }

    private func damage(_ number: UInt64, _ reason: String) -> PageFile.Damage {
        PageFile.Damage(offset: number * UInt64(file.pageBytes), page: number, reason: reason)
    }
}

extension PageFile {
    /// Asks the disk for many pages at once; one after the other, a cold file would take minutes.
    fileprivate func readAhead(_ numbers: [UInt64]) {
        var rest: ArraySlice<UInt64> = numbers.sorted().prefix { $0 < 1 << 40 }
        while let first = rest.popFirst() {
            var count: UInt64 = 1
            while rest.first == first + count, count < 32 {
                rest.removeFirst()
                count += 1
            }
            posix_fadvise(
                descriptor, Int(first) * pageBytes, Int(count) * pageBytes, POSIX_FADV_WILLNEED)
        }
    }
}
