import Basics
import Bolt

/// The records that intact branches of the bucket `key` lead to, and the gaps between them.
struct EtcdKeyTree {
    /// In order.
    private(set) var records: [EtcdRecord] = []
    /// Where the tree does not say which records exist; in order, and not touching.
    private(set) var gaps: [Range<EtcdPosition>] = []
    /// Records that are known to have existed, because a branch or a leaf names them.
    private(set) var named: Set<EtcdPosition> = []
    private(set) var lostPages: [(number: Int, range: Range<EtcdPosition>)] = []
    private(set) var hasDamagedLeaf: Bool = false
    private(set) var damage: [EtcdDamage] = []
    private var last: EtcdPosition?
    private var gapStart: EtcdPosition?

    /// Stands for a tree of which nothing is known.
    init() { gaps = [.first ..< .end] }

    init(
        _ file: BoltPages, _ tree: BoltPages.Tree, mayBeFree: Bool = false,
        trustsZeros: Bool = false, keepsRecords: Bool = true
    ) {
        file.walk(tree, mayBeFree: mayBeFree) { slot in
            let first: EtcdPosition? = slot.first.flatMap { EtcdPosition($0) }
            let end: EtcdPosition = slot.end.flatMap { EtcdPosition($0) } ?? .end
            if let page = slot.page {
                guard page.kind == .leaf else { return }
                let leaf = EtcdLeaf(
                    page, origin: .tree, pageBytes: file.pageBytes, trustsZeros: trustsZeros)
                let isWhole: Bool = take(leaf, page, before: end)
                if !keepsRecords { records = [] }
                if isWhole { return }
                hasDamagedLeaf = true
            } else {
                lostPages.append((slot.number, min(first ?? .first, end)..<end))
                openGap(at: first)
            }
            let held: String = "a part of the bucket key"
            if let found = file.damage(at: slot.number, held: held) { damage.append(found) }
        }
        closeGap(at: .end)
    }

    var isWhole: Bool { lostPages.isEmpty && !hasDamagedLeaf }

    /// Whether a whole tree ends before changes that its own transaction must have had. That is so
    /// if the disk lost the write of a page, and the old content of that page is well formed.
    func isOutdated(in file: BoltPages, _ root: EtcdRoot) -> Bool {
        guard isWhole else { return false }
        let end: EtcdPosition = max(
            last?.next ?? .first, EtcdPosition(revision: root.compactRevision + 1))
        var hasLaterChange: Bool = false
        for number in 2..<max(2, file.count) {
            guard let page = file.page(number, mayBeFree: true),
                case let first?? = page.elements.first, case let final?? = page.elements.last
            else { continue }
            if page.bytes[first.key].elementsEqual("alarm".utf8) {
                // A crash before the write of a meta page leaves a whole later transaction behind.
                let other: EtcdRoot? = EtcdRoot(file, page: number, mayBeFree: true)
                if let other, root.progress < other.progress { return false }
            } else if page.kind == .leaf, number < file.pageEnd ?? 0,
                let position = EtcdPosition(Bytes(page.bytes[final.key])), position >= end
            {
                hasLaterChange = true
            }
        }
        return hasLaterChange
    }

    /// For a whole tree that may not be the newest one.
    mutating func doubtEnd() {
        openGap(at: nil)
        closeGap(at: .end)
    }

    /// Returns whether the leaf is whole.
    private mutating func take(_ leaf: EtcdLeaf, _ page: BoltPage, before end: EtcdPosition) -> Bool
    {
        var isWhole: Bool = page.isWhole
        for (record, element) in zip(leaf.records, page.elements) {
            guard let record, record.position < end, record.position >= last?.next ?? .first else {
                let own: EtcdPosition? = element.flatMap {
                    EtcdPosition(page.bytes, at: $0.key.lowerBound)
                }
                openGap(at: own.flatMap { $0 < end ? $0 : nil })
                isWhole = false
                continue
            }
            closeGap(at: record.position)
            records.append(record)
            last = record.position
        }
        if !page.isWhole { openGap(at: nil) }
        return isWhole
    }

    private mutating func openGap(at known: EtcdPosition?) {
        let earliest: EtcdPosition = last?.next ?? .first
        if let known { named.insert(known) }
        gapStart = gapStart ?? max(known ?? earliest, earliest)
    }

    private mutating func closeGap(at end: EtcdPosition) {
        guard let start = gapStart else { return }
        // A start beyond the next record was itself damaged.
        let lower: EtcdPosition = start < end ? start : last?.next ?? .first
        if lower < end { gaps.append(lower..<end) }
        gapStart = nil
    }
}
