package import Basics
import Objects

/// What reads have made of stored objects, bounded in bytes. A key names all that its bytes depend
/// on, except the code of a conversion webhook. The least recently used entries make room.
package final class RepresentationCache: Sendable {
    package enum Form: UInt8, Sendable {
        case json, protobuf, metadata, metadataProtobuf
        /// JSON without `kind` and `apiVersion`.
        case listItem
        /// The fields that a table shows. Its cells are not kept, because they depend on the time.
        case columns
        /// The stored value of a custom resource, as it would be in the served version.
        case converted
        /// What a list needs to send a large object as protobuf from its stored value.
        case outline
    }

    enum Content: Sendable {
        case bytes(Bytes)
        /// Long protobuf, mostly in the transport's buffers.
        case parts([EncodedPart])
        indirect case outline(ProtobufOutline)

        fileprivate var byteCount: Int {
            switch self {
            case .bytes(let bytes): bytes.capacity
            case .parts(let parts): parts.reduce(0) { $0 + $1.count + entryBytes }
            case .outline(let outline):
                outline.bytes.capacity
                    + outline.gaps.capacity * MemoryLayout<ProtobufOutline.Gap>.stride
            }
        }
    }

    package struct Key: Sendable, Hashable {
        let form: Form
        let revision: Int64
        /// A deletion shows the object under a later resource version.
        let shownRevision: Int64
        /// A store that was restored from a backup uses its revisions again.
        let checksum: UInt32
        let storeKey: Bytes
        /// The served kind and version, and the state of a custom kind's definition.
        let scope: String

        package init(
            _ form: Form, storeKey: Bytes, revision: Int64, shownRevision: Int64, checksum: UInt32,
            scope: String
        ) {
            (self.form, self.storeKey, self.scope) = (form, storeKey, scope)
            (self.revision, self.shownRevision, self.checksum) = (revision, shownRevision, checksum)
        }

        package func hash(into hasher: inout Hasher) {
            hasher.combine(revision)
            hasher.combine(checksum &+ UInt32(form.rawValue))
        }

        /// The sweeps that an unused entry outlasts. A conversion may cost a call of a webhook. Use
        /// does not renew it, because the webhook may have been replaced.
        fileprivate var idleSweeps: Int { form == .converted ? 8 : 1 }
    }

    private struct Entry {
        var key: Key?
        var content: Content = .bytes([])
        var size: Int = 0
        var sweepsLeft: Int = 0
        var older: Int = 0
        var newer: Int = 0
    }

    private struct State {
        var slots: [Key: Int] = [:]
        /// A ring in the order of use. Slot 0 is empty, and lies between the newest and the oldest.
        var entries: [Entry] = [Entry()]
        var free: [Int] = []
        var size: Int = 0
        /// Runs while there are entries.
        var sweeper: Task<Void, Never>?

        mutating func unlink(_ slot: Int) {
            let (older, newer): (Int, Int) = (entries[slot].older, entries[slot].newer)
            entries[older].newer = newer
            entries[newer].older = older
        }

        mutating func linkAsNewest(_ slot: Int) {
            let newest: Int = entries[0].older
            entries[slot].older = newest
            entries[slot].newer = 0
            entries[newest].newer = slot
            entries[0].older = slot
        }

        mutating func remove(_ slot: Int) {
            guard let key: Key = entries[slot].key else { return }
            unlink(slot)
            slots[key] = nil
            size -= entries[slot].size
            entries[slot] = Entry()
            free.append(slot)
        }
    }

    /// An estimate of what an entry takes besides its bytes and its store key.
    private static let entryBytes: Int = 320

    let conversions: Conversions = Conversions()
    private let bytesMax: Int
    private let state: Locked<State> = Locked(State())

    package init(bytesMax: Int = 32 << 20) { self.bytesMax = bytesMax }

    deinit { state.withLock { $0.sweeper }?.cancel() }

    /// The memory of all entries. It never exceeds the limit.
    package var byteCount: Int { state.withLock { $0.size } }

    /// Nil also if the entry is not one array of bytes.
    package func find(_ key: Key) -> Bytes? {
        if case .bytes(let bytes)? = content(key) { bytes } else { nil }
    }

    func content(_ key: Key) -> Content? {
        state.withLock { state in
            guard let slot: Int = state.slots[key] else { return nil }
            state.unlink(slot)
            state.linkAsNewest(slot)
            if key.form != .converted { state.entries[slot].sweepsLeft = key.idleSweeps }
            return state.entries[slot].content
        }
    }

    package func keep(_ bytes: Bytes, for key: Key, isListed: Bool) {
        keep(.bytes(bytes), for: key, isListed: isListed)
    }

    /// A list evicts nothing of its own scope. Otherwise one that is larger than the cache would
    /// evict each entry just before the next such list needs it.
    func keep(_ content: Content, for key: Key, isListed: Bool) {
        let size: Int = content.byteCount + key.storeKey.count + Self.entryBytes
        state.withLock { state in
            guard size <= bytesMax, state.slots[key] == nil else { return }
            while state.size + size > bytesMax {
                let oldest: Int = state.entries[0].newer
                if isListed, state.entries[oldest].key?.scope == key.scope { return }
                state.remove(oldest)
            }
            let slot: Int = state.free.popLast() ?? state.entries.count
            if slot == state.entries.count { state.entries.append(Entry()) }
            state.entries[slot] = Entry(
                key: key, content: content, size: size, sweepsLeft: key.idleSweeps)
            state.linkAsNewest(slot)
            state.slots[key] = slot
            state.size += size
            if state.sweeper == nil { state.sweeper = startSweeper() }
        }
    }

    private func startSweeper() -> Task<Void, Never> {
        Task(priority: .utility) { [weak self] in
            repeat { try? await Task.sleep(for: .seconds(15)) } while self?.sweep() == true
        }
    }

    /// Drops what has been idle for too long. Returns whether anything is left.
    package func sweep() -> Bool {
        state.withLock { state in
            for slot in state.entries.indices {
                state.entries[slot].sweepsLeft -= 1
                if state.entries[slot].sweepsLeft < 0 { state.remove(slot) }
            }
            if state.slots.isEmpty { state = State() }
            return !state.slots.isEmpty
        }
    }
}
