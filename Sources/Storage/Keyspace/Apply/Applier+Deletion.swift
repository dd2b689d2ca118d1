import Basics

extension Applier {
    /// Deletes the keys of a range or of a lease in their order, a page at a time.
    ///
    /// - Parameters:
    ///   - position: of the first deletion; afterwards the one behind the last.
    ///   - previous: gets what the keys were, unless it is nil.
    mutating func removeKeys(
        in range: KeyRange = .all, ofLease lease: Int64? = nil, at position: inout RecordPosition,
        previous: inout [KeyValue]?
    ) throws(KeyspaceError) {
        var rest: KeyRange? = range
        while let range: KeyRange = rest.take() {
            try relieve()
            let page: KeyPage = try view.page(of: range, lease: lease)
            try remove(page, at: &position, &previous)
            rest = page.rest
        }
    }

    /// Long keys leave the indexes last, in the order of their names. In their own order, every
    /// piece of a large change would copy pages from all over those tables.
    private mutating func remove(
        _ page: KeyPage, at position: inout RecordPosition, _ previous: inout [KeyValue]?
    ) throws(KeyspaceError) {
        var indexed: [(name: KeyPage.LongName, deletion: IndexEntry, lease: Int64)] = []
        for (held, entry) in page.items {
            let key: Bytes = try view.key(held)
            previous?.append(try view.keyValue(IndexedKey(key: key, entry: entry)))
            let (event, deletion) = try recordDeletion(of: key, at: position, entry)
            events.add(event)
            position = position.next
            if case .long(let name) = held {
                indexed.append((name, deletion, entry.lease))
                try relieve()
            } else {
                try index(deletion, of: key, lease: entry.lease)
            }
        }
        indexed.sort { $0.name < $1.name }
        for (name, deletion, lease) in indexed {
            try index(deletion, of: view.key(.long(name)), lease: lease)
            try relieve()
        }
    }
}

extension StateView {
    fileprivate func page(of range: KeyRange, lease: Int64?) throws(KeyspaceError) -> KeyPage {
        var page = KeyPage(of: range, in: self)
        guard let lease else {
            unsafe try scanCurrent(range) { unsafe page.add($0, $1) }
            return page
        }
        assert(range.end == .unbounded, "a lease's keys are deleted to the last")
        unsafe try scan(
            range, { unsafe page.add($0, $1) },
            begin: { rest throws(KeyspaceError) in try LeaseWalk(self, lease, from: rest.start) })
        return page
    }
}
