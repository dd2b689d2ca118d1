package import Basics
import Glibc

/// The pages of a bbolt file that may be damaged anywhere, its meta pages included.
///
/// Unlike `BoltReader`, it goes on after a page that makes no sense or that the disk cannot read.
/// The file must not be in use.
package final class BoltPages {
    /// Without a meta page, the page size is looked for in this much of the file.
    private static let probedBytesMax: Int = 256 << 20

    /// Nil if it is missing.
    private let file: BoltFile?
    package let fileBytes: Int
    package let pageBytes: Int
    /// The page that lists the buckets, according to the newest intact meta page.
    package let root: Int?
    /// How many pages that meta page says the file has.
    package let pageEnd: Int?
    /// Which of the pages 0 and 1 are damaged.
    package let lostMetaPages: [Int]

    /// Throws if the file cannot be opened, or has no page of bbolt.
    ///
    /// - Parameter mayBeLost: the path is known to be a database's, so a file that is missing or
    ///   has no such page counts as one whose pages are all damaged.
    package init(_ path: String, mayBeLost: Bool = false) throws(BoltError) {
        let isMissing: Bool = unsafe mayBeLost && access(path, F_OK) != 0 && errno == ENOENT
        let file: BoltFile? = isMissing ? nil : try BoltFile(path, creating: false)
        let size: Int = try file?.size() ?? 0
        let metas: [BoltReader.Meta?] = BoltFormat.metaOffsets.map { offset in
            file.flatMap { try? BoltReader.Meta($0, at: offset, size) }
        }
        let newest: BoltReader.Meta? = metas.compactMap { $0 }
            .max { $0.transaction < $1.transaction }
        let found: Int? = newest?.pageBytes ?? file.flatMap { Self.probePageBytes($0, size) }
        guard let pageBytes: Int = found ?? (mayBeLost ? BoltFormat.pageBytes : nil) else {
            throw BoltError(path, "not a bbolt file: it has no intact page")
        }
        (self.file, fileBytes, self.pageBytes) = (file, size, pageBytes)
        root = newest.map { Int(clamping: $0.root) }
        pageEnd = newest.map { Int(clamping: $0.pageEnd) }
        lostMetaPages =
            (metas[0] == nil ? [0] : []) + (metas.dropFirst().allSatisfy { $0 == nil } ? [1] : [])
    }

    /// A page begins with its own number, so its offset gives the page size.
    private static func probePageBytes(_ file: BoltFile, _ size: Int) -> Int? {
        let step: Int = BoltFormat.pageBytes
        for offset in stride(from: 2 * step, to: min(size, probedBytesMax), by: step) {
            guard let head = try? file.read(BoltFormat.pageHeaderBytes, at: offset) else {
                continue
            }
            for bytes in BoltFormat.metaOffsets.dropFirst() where offset.isMultiple(of: bytes) {
                if BoltPage.kind(of: head, number: offset / bytes) != nil { return bytes }
            }
        }
        return nil
    }

    /// The pages in the file. A last one that is cut off counts, but a trailing SHA-256 does not.
    package var count: Int { fileBytes / pageBytes + (fileBytes % pageBytes > 32 ? 1 : 0) }

    /// Exactly these bytes of the file.
    package func read(_ range: Range<Int>) throws(BoltError) -> Bytes {
        try file?.read(range.count, at: range.lowerBound) ?? []
    }

    /// The bytes of one page; nil if the file lacks it or the disk cannot read it.
    package func bytes(ofPage number: Int) -> Bytes? {
        guard (0..<count).contains(number) else { return nil }
        return try? read(number * pageBytes..<min(fileBytes, (number + 1) * pageBytes))
    }

    /// A page with as many of its overflow pages as can be read; nil if its header is damaged.
    ///
    /// - Parameter mayBeFree: stops before an overflow page that has since been used again.
    package func page(_ number: Int, mayBeFree: Bool) -> BoltPage? {
        guard number >= 2, var bytes = self.bytes(ofPage: number),
            let kind = BoltPage.kind(of: bytes, number: number)
        else { return nil }
        let claimed: Int = 1 + Int(bytes.number(at: 12, width: 4))
        let isDoubted: Bool = mayBeFree || claimed > count - number
        var span: Int = 1
        while span < claimed, let next = self.bytes(ofPage: number + span) {
            if isDoubted, BoltPage.kind(of: next, number: number + span) != nil { break }
            bytes += next
            span += 1
        }
        var page = BoltPage(kind, bytes, offset: number * pageBytes, pages: number..<number + span)
        if span < claimed { page.isWhole = false }
        return page
    }

    /// Where a tree begins.
    package enum Tree {
        case page(Int)
        /// A small bucket lies within its parent's page.
        case inline(BoltPage)
    }

    /// A place in a tree, which holds the keys from `first` up to but not including `end`.
    package struct Slot {
        package var number: Int
        /// Nil at the root.
        package var first: Bytes?
        /// Nil at the right edge.
        package var end: Bytes?
        /// Nil if it is damaged, or is not the page that belongs here.
        package var page: BoltPage?
    }

    /// Visits every place of a tree that intact branches lead to: parents first, in key order.
    package func walk(_ tree: Tree, mayBeFree: Bool, _ visit: (Slot) -> Void) {
        var pending: [Slot]
        switch tree {
        case .inline(let page): return visit(Slot(number: page.offset / pageBytes, page: page))
        case .page(let number): pending = [Slot(number: number)]
        }
        var seen: Set<Int> = []
        while var slot = pending.popLast() {
            if !seen.contains(slot.number), let page = page(slot.number, mayBeFree: mayBeFree),
                page.fits(first: slot.first, end: slot.end)
            {
                seen.insert(slot.number)
                slot.page = page
            }
            visit(slot)
            guard let page = slot.page, page.kind == .branch else { continue }
            var end: Bytes? = slot.end
            for case let element? in page.elements.reversed() {
                let first = Bytes(page.bytes[element.key])
                pending.append(Slot(number: element.child, first: first, end: end))
                end = first
            }
        }
    }
}
