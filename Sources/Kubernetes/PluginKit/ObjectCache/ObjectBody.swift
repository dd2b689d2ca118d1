import Basics
import Documents
import Objects
import Synchronization

/// A stored value, whole or as a delta, with its indexed fields and its decoded document.
final class ObjectBody: Sendable {
    private struct Decoded: Sendable {
        var json: JSON?
        var wasUsed: Bool = false
    }

    let fields: IndexedFields
    /// Of the whole value.
    let size: Int
    /// The delta if there is a template, otherwise the value.
    let bytes: Bytes
    let template: Template?
    /// Without it, the document stays decoded.
    private let documents: DecodedDocuments?
    private let decoded: Mutex<Decoded> = Mutex(Decoded())
    let protobufBytes: Atomic<Int32> = Atomic(0)

    init(
        _ bytes: Bytes, size: Int, fields: IndexedFields, template: Template? = nil,
        documents: DecodedDocuments?
    ) {
        self.bytes = bytes
        self.size = size
        self.fields = fields
        self.template = template
        self.documents = documents
    }

    var value: Bytes { template?.value(bytes, size: size) ?? bytes }

    var json: JSON? {
        let known: JSON? = decoded.withLock { decoded in
            decoded.wasUsed = true
            return decoded.json
        }
        if let known { return known }
        guard let fresh: JSON = decode() else { return nil }
        let isFirst: Bool = decoded.withLock { decoded in
            guard case .none = decoded.json else { return false }
            decoded.json = fresh
            return true
        }
        if isFirst { documents?.add(self) }
        return fresh
    }

    func decode() -> JSON? {
        if let patched: JSON = template?.json(bytes) { return patched }
        return (try? StoredValue(value)).flatMap(SharedFieldSets.decode)
    }

    /// Releases the document unless it was read since the previous call. Returns whether it did.
    func releaseIfIdle() -> Bool {
        decoded.withLock { decoded in
            defer { decoded.wasUsed = false }
            if !decoded.wasUsed { decoded.json = nil }
            return !decoded.wasUsed
        }
    }
}

/// The bodies of one feed that hold a decoded document, which is several times their size.
final class DecodedDocuments: Sendable {
    private struct Entry: Sendable {
        weak var body: ObjectBody?
    }

    private struct State: Sendable {
        var entries: [Entry] = []
        var addedBytes: Int = 0
    }

    private let sweepBytes: Int
    private let state: Locked<State> = Locked(State())

    init(sweepBytes: Int) {
        self.sweepBytes = sweepBytes
    }

    var count: Int { state.withLock { $0.entries.count } }

    func add(_ body: ObjectBody) {
        let isDue: Bool = state.withLock { state in
            state.entries.append(Entry(body: body))
            state.addedBytes += body.size
            guard state.addedBytes > sweepBytes else { return false }
            state.addedBytes = 0
            return true
        }
        if isDue { sweep() }
    }

    func sweep() {
        let entries: [Entry] = state.withLock { state in
            defer { state = State() }
            return state.entries
        }
        let kept: [Entry] = entries.filter { $0.body?.releaseIfIdle() == false }
        state.withLock { $0.entries += kept }
    }
}
