import Basics
import LMDB

extension Applier {
    /// Puts a key at a position, and answers its event.
    ///
    /// - Parameter origin: create revision and version, for a key whose earlier changes are not
    ///   retained any more.
    mutating func write(
        _ key: Bytes, _ value: Bytes, lease: Int64, at position: RecordPosition,
        following: UInt32 = 0, over existing: IndexEntry?,
        origin: (createRevision: Int64, version: Int64)? = nil
    ) throws(KeyspaceError) -> Event {
        var event: Event = try write(
            key, valueBytes: value.count, lease: lease, at: position, following: following,
            over: existing, origin: origin
        ) { applier, header throws(KeyspaceError) in
            unsafe try withRaw(value) { raw throws(KeyspaceError) in
                unsafe try applier.append(header, key, CollectionOfOne(raw), at: position)
            }
        }
        event.keyValue.value = value
        return event
    }

    /// The same without putting the value together, so the event lacks it.
    mutating func write(
        _ key: Bytes, _ value: ValuePieces, lease: Int64, at position: RecordPosition,
        over existing: IndexEntry?
    ) throws(KeyspaceError) -> Event {
        unsafe try write(key, valueBytes: value.count, lease: lease, at: position, over: existing) {
            applier, header throws(KeyspaceError) in
            unsafe try applier.append(header, key, value.pieces, at: position)
        }
    }

    /// - Parameter store: appends the record, and answers its hash.
    private mutating func write(
        _ key: Bytes, valueBytes: Int, lease: Int64, at position: RecordPosition,
        following: UInt32 = 0, over existing: IndexEntry?,
        origin: (createRevision: Int64, version: Int64)? = nil,
        store: (borrowing Applier, RecordHeader) throws(KeyspaceError) -> UInt64
    ) throws(KeyspaceError) -> Event {
        let previous = try loadPrevious(key, existing, at: position)
        let header = RecordHeader(
            keyBytes: UInt16(key.count), following: following, valueBytes: UInt32(valueBytes),
            createRevision: origin?.createRevision ?? existing?.createRevision
                ?? position.revision,
            version: origin?.version ?? (existing?.version ?? 0) + 1, lease: lease,
            previousRevision: existing?.revision ?? 0, previousSub: existing?.sub ?? 0)
        let hash = try store(self, header)
        stored.note(hash, over: existing?.recordHash, isDelete: false)
        if existing != nil { largestUpdateBytes = max(largestUpdateBytes, valueBytes) }
        let entry = IndexEntry(position, header, hash: hash)
        if header.isInHistory { try addToHistory(entry, key) }
        try setCurrent(entry, key)
        if let old = existing?.lease, old != lease, old != 0 { try detach(key, from: old) }
        if lease != 0, existing?.lease != lease { try attach(key, to: lease) }
        let keyValue = entry.keyValue(key)
        // A creation has no previous value, even if its transaction deleted the key first.
        let isCreation: Bool = keyValue.createRevision == keyValue.modRevision
        return Event(kind: .put, keyValue: keyValue, previous: isCreation ? nil : previous)
    }

    /// Deletes a key, and answers its event. Where history begins with the deletion, nothing is
    /// known of what was there.
    mutating func remove(
        _ key: Bytes, at position: RecordPosition, following: UInt32 = 0, _ existing: IndexEntry?
    ) throws(KeyspaceError) -> Event {
        let (event, deletion) = try recordDeletion(
            of: key, at: position, following: following, existing)
        try index(deletion, of: key, lease: existing?.lease ?? 0)
        return event
    }

    /// The first half of `remove`, which must come in the order of the positions.
    mutating func recordDeletion(
        of key: Bytes, at position: RecordPosition, following: UInt32 = 0, _ existing: IndexEntry?
    ) throws(KeyspaceError) -> (event: Event, deletion: IndexEntry) {
        let previous = try loadPrevious(key, existing, at: position)
        let header = RecordHeader(
            flags: RecordHeader.deleteFlag, keyBytes: UInt16(key.count), following: following,
            valueBytes: 0, createRevision: 0, version: 0, lease: 0,
            previousRevision: existing?.revision ?? 0, previousSub: existing?.sub ?? 0)
        let hash = unsafe try append(header, key, EmptyCollection(), at: position)
        stored.note(hash, over: existing?.recordHash, isDelete: true)
        let keyValue = KeyValue(
            key: key, value: [], createRevision: 0, modRevision: position.revision, version: 0)
        let event = Event(kind: .delete, keyValue: keyValue, previous: previous)
        return (event, IndexEntry(position, header, hash: hash))
    }

    /// The second half of `remove`.
    func index(_ deletion: IndexEntry, of key: Bytes, lease: Int64) throws(KeyspaceError) {
        try addToHistory(deletion, key)
        try setCurrent(nil, key)
        if lease != 0 { try detach(key, from: lease) }
    }

    private func loadPrevious(
        _ key: Bytes, _ existing: IndexEntry?, at position: RecordPosition
    ) throws(KeyspaceError) -> KeyValue? {
        guard events.loadsPrevious else { return nil }
        let isChangedTwice = existing.map { $0.revision == position.revision } ?? (position.sub > 0)
        if isChangedTwice { return try view.value(of: key, before: position.revision) }
        guard let existing else { return nil }
        if let lastBase, lastBase.position == existing.position {
            var previous: KeyValue = existing.keyValue(key)
            previous.value = lastBase.value
            return previous
        }
        return try view.keyValue(IndexedKey(key: key, entry: existing))
    }

    func addToHistory(_ entry: IndexEntry, _ key: Bytes) throws(KeyspaceError) {
        try unsafe HistoryKey.with(key, entry.position) { raw throws(KeyspaceError) in
            unsafe try entry.withPacked(under: raw) { packed throws(KeyspaceError) in
                unsafe try put(raw, packed, in: tables.history)
            }
        }
        guard KeyName.isLong(key) else { return }
        try unsafe KeyName.with(key) { name throws(KeyspaceError) in
            unsafe try addLongKey(key, name)
        }
    }

    /// What the key is now; nil if it was deleted.
    func setCurrent(_ entry: IndexEntry?, _ key: Bytes) throws(KeyspaceError) {
        try unsafe KeyName.with(key) { name throws(KeyspaceError) in
            if let entry {
                unsafe try putCurrent(name, entry)
            } else {
                unsafe try delete(name, in: tables.current)
            }
        }
    }

    private func addLongKey(
        _ key: Bytes, _ name: UnsafeRawBufferPointer
    ) throws(KeyspaceError) {
        if try view.get(unsafe LongKeyChunk.key(name, 0), in: tables.longKeys) != nil { return }
        for number in 0..<LongKeyChunk.count(ofKeyBytes: key.count) {
            let tableKey = unsafe LongKeyChunk.key(name, number)
            try put(tableKey, LongKeyChunk.encode(tableKey, key, number), in: tables.longKeys)
        }
    }

    /// With the last change of a long key its entries go.
    private func removeLongKey(_ key: Bytes) throws(KeyspaceError) {
        var cursor = unsafe try view.cursor(tables.history)
        let rest = unsafe try view.latest(key, upTo: Int64.max, &cursor)
        guard rest == nil else { return }
        try unsafe KeyName.with(key) { name throws(KeyspaceError) in
            for number in 0..<LongKeyChunk.count(ofKeyBytes: key.count) {
                try delete(unsafe LongKeyChunk.key(name, number), in: tables.longKeys)
            }
        }
    }

    private func putCurrent(
        _ key: UnsafeRawBufferPointer, _ entry: IndexEntry
    ) throws(KeyspaceError) {
        var sealed = entry
        unsafe sealed.checksum = entry.checksum(under: key)
        let failure = unsafe withUnsafeBytes(of: sealed) { value -> KeyspaceError? in
            do throws(KeyspaceError) { unsafe try put(key, value, in: tables.current) } catch {
                return error
            }
            return nil
        }
        if let failure { throw failure }
    }

    /// Writes a record in place, chunk by chunk, and answers its hash.
    private func append(
        _ header: RecordHeader, _ key: Bytes, _ value: some Sequence<UnsafeRawBufferPointer>,
        at position: RecordPosition
    ) throws(KeyspaceError) -> UInt64 {
        var pieces = value.makeIterator()
        // What is left of the last of them.
        var rest = unsafe UnsafeRawBufferPointer(start: nil, count: 0)[...]
        var hash = RecordHash(position)
        var offset = 0
        for number in 0..<RecordHeader.chunks(ofContentBytes: header.contentBytes) {
            let isFirst = number == 0
            let start = isFirst ? RecordHeader.bytes : RecordHeader.checksumBytes
            let end = min(header.contentBytes, offset + RecordHeader.chunkBytesMax - start)
            let chunkKey = RecordKey(position, chunk: UInt32(number))
            let chunk = unsafe try reserve(chunkKey, start + end - offset)
            if isFirst { unsafe chunk.storeBytes(of: header, as: RecordHeader.self) }
            let inKey = min(offset, key.count)..<min(end, key.count)
            unsafe Self.copy(key[inKey], to: chunk, at: start)
            var room = unsafe chunk[(start + inKey.count)...]
            while unsafe !room.isEmpty {
                if unsafe rest.isEmpty {
                    guard let next = unsafe pieces.next() else {
                        preconditionFailure("a value is shorter than its header says")
                    }
                    unsafe rest = next[...]
                }
                let part = unsafe UnsafeRawBufferPointer(rebasing: rest.prefix(room.count))
                unsafe UnsafeMutableRawBufferPointer(rebasing: room).copyMemory(from: part)
                unsafe (rest, room) = (rest.dropFirst(part.count), room.dropFirst(part.count))
            }
            let checksum = unsafe Self.seal(chunk, chunkKey)
            hash.add(checksum: checksum, count: chunk.count)
            offset = end
        }
        return hash.value
    }

    private func reserve(
        _ key: RecordKey, _ count: Int
    ) throws(KeyspaceError) -> UnsafeMutableRawBufferPointer {
        unsafe try withRaw(of: key) { raw throws(KeyspaceError) in
            do throws(LMDBError) {
                return unsafe try append(raw, count: count, in: tables.records)
            } catch { throw KeyspaceError(error) }
        }
    }

    private static func copy(
        _ bytes: ArraySlice<UInt8>, to target: UnsafeMutableRawBufferPointer, at offset: Int
    ) {
        unsafe bytes.withUnsafeBytes { raw in
            unsafe UnsafeMutableRawBufferPointer(rebasing: target[offset...])
                .copyMemory(from: raw)
        }
    }

    /// Puts the checksum over the record key and what follows the checksum in its place.
    private static func seal(
        _ chunk: UnsafeMutableRawBufferPointer, _ key: RecordKey
    ) -> UInt32 {
        let start = unsafe withUnsafeBytes(of: key) { unsafe CRC32C.checksum($0) }
        let body = unsafe UnsafeRawBufferPointer(
            rebasing: chunk[RecordHeader.checksumBytes...])
        let checksum = unsafe CRC32C.checksum(body, continuing: start)
        unsafe chunk.storeBytes(of: checksum, as: UInt32.self)
        return checksum
    }

    /// Removes the entries that history has of a key before a position.
    func eraseHistory(of key: Bytes, before position: RecordPosition) throws(KeyspaceError) {
        let view = view
        var history = unsafe try view.cursor(tables.history)
        while true {
            let old = try unsafe HistoryKey.with(key, position) {
                raw throws(KeyspaceError) -> IndexEntry? in
                unsafe try view.changes(about: raw, &history).before
            }
            guard let old else { break }
            try unsafe HistoryKey.with(key, old.position) { raw throws(KeyspaceError) in
                _ = unsafe try delete(raw, in: tables.history)
            }
        }
        if KeyName.isLong(key) { try removeLongKey(key) }
    }

    /// Removes a record, and returns the number of its chunks; 0 when it is gone already.
    mutating func eraseRecord(at position: RecordPosition) throws(KeyspaceError) -> Int {
        let full: Int = try eraseChunks(at: position, isDelta: false)
        guard full == 0, stored.hasDeltas, let header: RecordHeader = try view.header(at: position)
        else { return full }
        stored.replacedBytes = stored.replacedBytes.saturatingSubtract(header.fullBytes)
        return try eraseChunks(at: position, isDelta: true)
    }

    /// Removes one form of a record, and returns the number of its chunks.
    func eraseChunks(at position: RecordPosition, isDelta: Bool) throws(KeyspaceError) -> Int {
        var chunk: UInt32 = 0
        while unsafe try withRaw(
            of: RecordKey(position, chunk: chunk, isDelta: isDelta), eraseChunk)
        {
            chunk += 1
        }
        return Int(chunk)
    }

    private func eraseChunk(_ key: UnsafeRawBufferPointer) throws(KeyspaceError) -> Bool {
        if unsafe try delete(key, in: tables.records) { return true }
        guard let packed: Database = view.packedTable else { return false }
        return unsafe try delete(key, in: packed)
    }
}
