import Basics
import Bolt

/// What every page of etcd's file holds, whether or not a branch leads to it. That includes free
/// pages, which have earlier copies of leaves and of the list of buckets.
struct EtcdPageSweep {
    /// Larger than any leaf of etcd.
    private static let carvedBytesMax: Int = 64 << 20

    /// The best copy of each.
    private(set) var records: [EtcdPosition: EtcdRecord] = [:]
    /// For a record, the farthest one that directly follows it on some leaf. etcd only appends and
    /// compacts, so no record between the two exists any more.
    private(set) var successors: [EtcdPosition: EtcdPosition] = [:]
    private(set) var leases: [Bytes: Bytes] = [:]
    /// Pages that may be, or have been, the root of the list of buckets.
    private(set) var roots: [Int] = []
    /// Pages that may have held records which are now unreadable.
    private(set) var suspects: Set<Int> = []
    /// Those of them that are all zeros, or that the disk cannot read.
    private var blanks: Set<Int> = []
    private var headless: Set<Int> = []

    /// Reads the pages before `end`.
    init(_ file: BoltPages, end: Int) {
        var covered: Int = 0
        for number in 2..<max(2, end) {
            if let page = file.page(number, mayBeFree: true) {
                covered = page.pages.upperBound
                take(page, file)
            } else if file.bytes(ofPage: number).map({ $0.isBlank($0.indices) }) ?? true {
                blanks.insert(number)
            } else if number >= covered {
                headless.insert(number)
            }
        }
        suspects.formUnion(blanks.union(headless))
    }

    private mutating func take(_ page: BoltPage, _ file: BoltPages) {
        let number: Int = page.pages.lowerBound
        if !page.isWhole { suspects.insert(number) }
        let first: Bytes = page.elements.first?.map { Bytes(page.bytes[$0.key]) } ?? []
        // The first of etcd's buckets.
        if first.elementsEqual("alarm".utf8) { roots.append(number) }
        guard page.kind == .leaf else { return }
        if first.count == 8 { leases.merge(EtcdRoot.pairs(page, of: "lease")) { $1 } }
        let leaf = EtcdLeaf(page, origin: .looseLeaf, pageBytes: file.pageBytes)
        let found: [EtcdRecord] = leaf.records.compactMap { $0 }
        if found.count < leaf.records.count, !found.isEmpty || first.count > 8 && first[0] == 0 {
            suspects.insert(number)
        }
        for record in found { add(record) }
        for case (let one?, let next?) in zip(leaf.records, leaf.records.dropFirst()) {
            successors[one.position] = max(next.position, successors[one.position] ?? .first)
        }
    }

    private mutating func add(_ record: EtcdRecord) {
        if let known = records[record.position], known.origin <= record.origin { return }
        records[record.position] = record
    }

    /// Adds the records in the overflow pages that follow a blank page, or one of `lostPages`.
    mutating func carve(_ file: BoltPages, after lostPages: [Int]) {
        let starts: Set<Int> = blanks.union(lostPages.filter { $0 < file.count })
        for lost in starts.sorted() {
            // Only the header of the lost page may be damaged.
            let first: Int = headless.contains(lost) ? lost : lost + 1
            var (bytes, next): (Bytes, Int) = ([], first)
            while headless.contains(next), next == lost || !starts.contains(next),
                bytes.count < Self.carvedBytesMax, let more = file.bytes(ofPage: next)
            {
                bytes += more
                next += 1
            }
            for record in EtcdLeaf.carve(bytes, offset: first * file.pageBytes) { add(record) }
        }
    }
}
