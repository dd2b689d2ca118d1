import Basics
import Documents
import Objects
import Synchronization

/// A stored value, whole or as a delta, with its indexed fields and its decoded document.
final class ObjectBody: Sendable {
    private struct Decoded: Sendable {
        /// The template that has this body as its base.
        weak var derived: Template?
        var json: JSON?
        var wasUsed: Bool = false
    }

    let fields: IndexedFields
    /// Of the whole value.
    let size: Int
    /// The delta if there is a template, otherwise the value.
    let bytes: Bytes
    let template: Template?
    /// Whether `bytes` are only the text of an `Abridgement`.
    let isAbridged: Bool
    /// Without it, the document stays decoded.
    private let documents: DecodedDocuments?
    private let decoded: Mutex<Decoded> = Mutex(Decoded())
    let protobufBytes: Atomic<Int32> = Atomic(0)
    /// What a table shows of a large value, which would have to be searched to its end.
    let columns: Bytes?
    /// Set if `bytes` are the value without its data.
    let omitted: OmittedData?

    init(
        _ bytes: Bytes, size: Int, fields: IndexedFields, template: Template? = nil,
        isAbridged: Bool = false, columns: Bytes? = nil, omitted: OmittedData? = nil,
        documents: DecodedDocuments?
    ) {
        self.bytes = bytes
        self.size = size
        self.fields = fields
        self.template = template
        self.isAbridged = isAbridged
        self.columns = columns
        self.omitted = omitted
        self.documents = documents
    }

    var value: Bytes { template?.value(bytes, size: size) ?? bytes }

    func note(protobufBytes count: Int) {
        protobufBytes.store(Int32(exactly: count) ?? 0, ordering: .relaxed)
    }

    /// About the memory of the decoded document, apart from what it shares with its template's.
    var documentBytes: Int { template == nil ? 4 * size : min(4 * size, 1024 + 8 * bytes.count) }

    var isTemplate: Bool { decoded.withLock { $0.derived != nil } }

    /// The template for values like this whole one. It lasts while something uses it.
    func asTemplate() -> Template? {
        if let known: Template = decoded.withLock({ $0.derived }) { return known }
        let made = Template(self)
        decoded.withLock { $0.derived = made }
        return made
    }

    var json: JSON? {
        // So little text is cheaper to parse again than to keep.
        if isAbridged { return decode() }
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
        if isAbridged { return try? JSON.parse(bytes) }
        if let patched: JSON = template?.json(bytes) { return patched }
        return (try? StoredValue(value)).flatMap(SharedFieldSets.decode)
    }

    /// Keeps the document only if there is room and it was read since the previous call. Returns
    /// whether it did.
    func keepIfUsed(hasRoom: Bool) -> Bool {
        decoded.withLock { decoded in
            let keeps: Bool = hasRoom && decoded.wasUsed
            decoded.wasUsed = false
            if !keeps { decoded.json = nil }
            return keeps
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

    /// Documents in use outlast a sweep, up to what so many intervals add.
    private static let keptIntervalsMax: Int = 4

    private let sweepBytes: Int
    private let state: Locked<State> = Locked(State())

    init(sweepBytes: Int) {
        self.sweepBytes = sweepBytes
    }

    var count: Int { state.withLock { $0.entries.count } }

    func add(_ body: ObjectBody) {
        let isDue: Bool = state.withLock { state in
            state.entries.append(Entry(body: body))
            state.addedBytes += body.documentBytes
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
        var room: Int = sweepBytes.saturatingMultiply(Self.keptIntervalsMax)
        let kept: [Entry] = entries.filter { entry in
            guard let body: ObjectBody = entry.body,
                body.keepIfUsed(hasRoom: body.documentBytes <= room)
            else { return false }
            room -= body.documentBytes
            return true
        }
        state.withLock { $0.entries += kept }
    }
}
