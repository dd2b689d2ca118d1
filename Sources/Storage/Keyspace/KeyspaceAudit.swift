import Basics
import Host
import LMDB

/// Decides from its content whether a keyspace file that nobody writes holds exactly one committed
/// state. It does not use LMDB, so no content can crash it, and it changes nothing.
public struct KeyspaceAudit {
    /// What a file says about itself, as far as that can be read. The rest may be torn.
    public struct Label: Sendable {
        public var appliedIndex: UInt64?
        public var cluster: String?
    }

    public enum Finding: Sendable, Hashable {
        /// No file, or one without tables.
        case empty
        case whole
        /// Release 0.4 or older wrote it last. Its pages, keys and leases are in order, but nothing
        /// vouches for the age of its history and blobs.
        case unsealed(sum: UInt64)
    }

    private var state: Bytes?
    private var seal: Seal?
    private var sum: UInt64 = 0
    private var contentHash: UInt64 = 0

    /// Whether a file is there that is too short to hold anything.
    public static func isBare(directory: String) -> Bool {
        (try? PageFile(directory + "/" + Keyspace.fileName))?.isBare == true
    }

    /// Takes a few reads. Throws for a foreign or newer file, but not for damage.
    public static func label(directory: String) throws(KeyspaceError) -> Label {
        var label = Label()
        do throws(KeyspaceError) {
            guard let (file, meta) = try open(directory) else { return label }
            guard let table = file.tables(meta, { _ in }).first(where: { $0.name == "meta" }) else {
                try Keyspace.checkFile(in: directory)
                return label
            }
            let key: Bytes = MetaName.key(Keyspace.clusterName)
            label.cluster = file.find(key, in: table.tree).flatMap { MetaName.open($0, under: key) }
                .map { String(decoding: $0, as: UTF8.self) }
            if let state: Bytes = file.find(StoredState.key, in: table.tree) {
                label.appliedIndex = try StoredState(decoding: state).state.appliedIndex
            }
        } catch {
            guard error.code == .corrupt else { throw error }
        }
        return label
    }

    /// Reads every page in use. Throws `corrupt` for a file that is torn or damaged.
    public static func run(directory: String) throws(KeyspaceError) -> Finding {
        try Keyspace.checkFile(in: directory)
        guard let (file, meta) = try open(directory), meta.main.entries > 0 else { return .empty }
        if Mutant.isOn(.tornKeyspaceTrusted) { return .whole }
        var audit = KeyspaceAudit()
        do throws(PageFile.Damage) { try audit.read(file, meta) } catch {
            throw KeyspaceError(error, in: file)
        }
        let torn = KeyspaceError(
            .corrupt, "\(file.path): its pages are not all of the same transaction")
        guard let state: Bytes = audit.state,
            try StoredState(decoding: state).contentHash == audit.contentHash
        else { throw torn }
        guard let seal: Seal = audit.seal else { return .unsealed(sum: audit.sum) }
        guard seal.stateChecksum == Seal.checksum(beginning: state) else {
            // After a downgrade, the older release left the seal as it was.
            guard try KeyspaceMark.read(directory: directory) == .clean else { throw torn }
            return .unsealed(sum: audit.sum)
        }
        guard seal.sum == audit.sum else { throw torn }
        return .whole
    }

    private static func open(
        _ directory: String
    ) throws(KeyspaceError) -> (PageFile, PageFile.Meta)? {
        let path: String = directory + "/" + Keyspace.fileName
        guard Files.exists(path) else { return nil }
        let file: PageFile = try lmdb { () throws(LMDBError) in try PageFile(path) }
        return file.metas().metas.first.map { (file, $0) }
    }

    private mutating func read(_ file: PageFile, _ meta: PageFile.Meta) throws(PageFile.Damage) {
        var pages = try PageAudit(file, meta)
        for (name, tree) in file.tables(meta, { _ in }) {
            let table: TableName? = TableName(rawValue: name)
            let isPacked: Bool = name == Tables.packedName
            unsafe try pages.check(tree) { key, value in
                do throws(KeyspaceError) {
                    if let table { unsafe try add(key, value, in: table) }
                    if isPacked { unsafe try addPacked(key, value) }
                    return nil
                } catch {
                    return error.message
                }
            }
        }
    }

    private mutating func add(
        _ key: PageAudit.Raw, _ value: PageAudit.Raw, in table: TableName
    ) throws(KeyspaceError) {
        // Decoding checks an entry of `current`.
        if table != .current { unsafe try StateView.verify(key, value, in: table) }
        switch table {
        case .records: sum &+= unsafe Seal.term(of: key, in: .records)
        case .history: sum &+= unsafe Seal.term(of: key, in: .history)
        case .leaseKeys: sum &+= unsafe Seal.term(of: key, in: .leaseKeys)
        case .longKeys: sum &+= unsafe Seal.term(of: key, in: .longKeys)
        case .current:
            contentHash &+= unsafe try IndexEntry.decode(value, under: key, in: table).recordHash
        case .leases:
            guard let id: Int64 = unsafe LeaseEntry.id(of: key) else { return }
            contentHash &+= unsafe try LeaseEntry(decoding: Bytes(value), id: id).hash(id: id)
        case .meta:
            switch unsafe Bytes(key) {
            case StoredState.key: state = unsafe Bytes(value)
            case Seal.key: seal = unsafe try Seal(decoding: value)
            default: sum &+= unsafe Seal.term(ofBlob: Bytes(value))
            }
        }
    }

    private mutating func addPacked(
        _ key: PageAudit.Raw, _ value: PageAudit.Raw
    ) throws(KeyspaceError) {
        guard unsafe PackedChunk.isIntact(value, under: key) else {
            throw unsafe KeyspaceError(damaged: .records, key, "a packed chunk fails its checksum")
        }
        sum &+= unsafe Seal.term(of: key, in: .packed)
    }
}

extension Keyspace {
    /// Gives a file that was found to be unsealed its seal. Call it before any other change.
    public func seal(after finding: KeyspaceAudit.Finding) throws(KeyspaceError) {
        guard case .unsealed(let sum) = finding else { return }
        try change { applier throws(KeyspaceError) in applier.seal.base = sum }
        try sync()
    }
}

extension KeyspaceError {
    init(_ damage: PageFile.Damage, in file: PageFile) {
        self.init(.corrupt, "\(file.path) at byte \(damage.offset): \(damage.reason)")
    }
}
