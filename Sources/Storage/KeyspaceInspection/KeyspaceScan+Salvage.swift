import Basics
public import Keyspace
import LMDB

extension KeyspaceScan {
    /// Writes everything that is intact into a snapshot file: what the tree leads to, what stands
    /// loose on other pages, and what other snapshot files of the same replica have.
    ///
    /// When a change is lost for good, what is left is compacted up to the newest revision: a read
    /// of the past would otherwise miss something without a word.
    ///
    /// - Parameters:
    ///   - findings: what `verify` answered.
    ///   - elsewhere: snapshot files of the same replica.
    public func salvage(
        _ findings: Findings, elsewhere: [String], clusterID: UInt64, createdMilliseconds: UInt64,
        to path: String
    ) throws(KeyspaceError) -> Salvage {
        let (loose, others, lost) = try find(findings.lost, elsewhere)
        let found = loose.merging(others) { own, _ in own }
        var stored = StoredState()
        if let state = findings.state {
            stored.state = state
            stored.compactEnd = state.compactRevision
        }
        var state = SalvagedState(stored)
        try items(found) { state.note($0) }
        // Without a state record nothing says how far the past is whole.
        let isDamaged: Bool =
            !lost.isEmpty || findings.state == nil || findings.damage.contains(where: \.isOfHistory)
        let tables = Set(findings.damage.map(\.table))
        // The index of current keys says which exist, whatever became of their records.
        let isIndexWhole: Bool = findings.state != nil && !tables.contains("current")
        try slice { slice, _ in
            state.settle(isDamaged: isDamaged) { key, _ in
                isCurrent(key, slice) ? .exists : isIndexWhole ? .deleted : .unknown
            }
        }
        let (auth, fate) = try salvageAuth(findings, elsewhere)
        let header = SnapshotHeader(
            clusterID: clusterID, state.stored.state,
            membership: try blob(Keyspace.membershipName) ?? [], auth: auth,
            createdMilliseconds: createdMilliseconds, keys: state.keys)
        let records = try state.write(header, to: path) { visit throws(KeyspaceError) in
            try items(found, visit)
        }
        return Salvage(
            header: header, auth: fate,
            lost: lost.map {
                Salvage.LostChange(
                    key: $0.key, revision: $0.revision, isDelete: $0.isDelete,
                    isCurrent: $0.isCurrent)
            }, lostLeases: state.lostLeases, foundLoose: loose.count,
            foundElsewhere: others.count, records: records, doubtful: state.doubtful,
            mayLackMore: isDamaged && !isIndexWhole || !tables.isDisjoint(with: ["meta", "leases"]))
    }

    private func isCurrent(_ key: Bytes, _ slice: Slice) -> Bool {
        guard let tree = slice.trees["current"],
            let name = try? unsafe KeyName.with(key, { raw in unsafe Bytes(raw) })
        else { return false }
        return file.find(name, in: tree) != nil
    }

    private typealias Found = [RecordPosition: RecordAssembly.Whole]
    private typealias ChunkVisitor = (RecordKey, _ name: Bytes, _ value: Bytes) -> Void

    /// Looks for lost changes, and answers those that stay lost as well.
    private func find(
        _ changes: [Lost], _ elsewhere: [String]
    ) throws(KeyspaceError) -> (loose: Found, others: Found, lost: [Lost]) {
        guard !changes.isEmpty else { return ([:], [:], []) }
        let wanted = try addingChangesBefore(changes, elsewhere)
        var loose = Self.find(wanted, in: visitLoose)
        let rest = wanted.filter { loose[$0.position] == nil }
        let others = Self.find(rest) { visitCopies(elsewhere, $0) }
        let lost = rest.filter { others[$0.position] == nil }
        let deltas = Self.find(lost, areDeltas: true, in: visitLoose)
        let bases = loose.merging(others) { own, _ in own }.merging(deltas) { own, _ in own }
        try slice { slice, _ in
            for (position, delta) in deltas {
                loose[position] = expanded(delta, slice, found: bases)
            }
        }
        return (loose, others, lost.filter { loose[$0.position] == nil })
    }

    /// Adds to lost changes those before them that are lost, too, and that nothing else names. All
    /// of a key's are found by reading everything once, however many there are.
    private func addingChangesBefore(
        _ changes: [Lost], _ elsewhere: [String]
    ) throws(KeyspaceError) -> [Lost] {
        let keys = Set(changes.map { Bytes($0.key.prefix(RecordHeader.firstContentBytes)) })
        var previous: [RecordPosition: RecordPosition] = [:]
        let note: ChunkVisitor = { key, name, value in
            guard key.chunk == 0 else { return }
            var assembly = RecordAssembly()
            _ = assembly.take(name, value, page: 0)
            guard let record = assembly.begun, keys.contains(record.key) else { return }
            previous[key.position] = record.header.previous
        }
        visitLoose(note)
        visitCopies(elsewhere, note)
        return try slice { slice, _ in
            var named = Set(changes.map(\.position))
            var all = changes
            for change in changes {
                var later = change
                while let position = previous[later.position],
                    let before = lostChange(
                        of: later.key, at: position, before: later.position, slice),
                    named.insert(before.position).inserted
                {
                    all.append(before)
                    later = before
                }
            }
            return all
        }
    }

    private static func find(
        _ missing: [Lost], areDeltas: Bool = false, in visit: (ChunkVisitor) -> Void
    ) -> Found {
        guard !missing.isEmpty else { return [:] }
        let positions = Set(missing.map(\.position))
        var chunks: [RecordPosition: [UInt32: Bytes]] = [:]
        visit { key, name, value in
            guard key.isDelta == areDeltas else { return }
            guard positions.contains(key.position), RecordAssembly.isIntact(name, value) else {
                return
            }
            chunks[key.position, default: [:]][key.chunk] = value
        }
        return assemble(chunks, areDeltas: areDeltas)
    }

    /// Records on leaves, whether the tree leads to them or not. What is not named by an index or
    /// by the change behind it may be a leftover.
    private func visitLoose(_ visit: ChunkVisitor) {
        file.salvage { node in
            guard node.key.count == RecordKey.bytes,
                let key = unsafe node.key.withUnsafeBytes({ unsafe RecordKey($0) })
            else { return }
            visit(key, node.key, PackedChunk.unpack(node.value, under: node.key) ?? node.value)
        }
    }

    /// Records in snapshot files.
    private func visitCopies(_ paths: [String], _ visit: ChunkVisitor) {
        for path in paths {
            guard let reader = try? SnapshotReader(path) else { continue }
            while let entries = try? reader.next() {
                for entry in entries where entry.table == .records {
                    guard let key = unsafe entry.key.withUnsafeBytes({ unsafe RecordKey($0) })
                    else {
                        continue
                    }
                    visit(key, entry.key, entry.value)
                }
            }
        }
    }

    private static func assemble(
        _ chunks: [RecordPosition: [UInt32: Bytes]], areDeltas: Bool
    ) -> Found {
        var found: Found = [:]
        for (position, parts) in chunks {
            var assembly = RecordAssembly()
            for number in parts.keys.sorted() {
                let name: Bytes = RecordKey(position, chunk: number, isDelta: areDeltas).encode()
                _ = assembly.take(name, parts[number] ?? [], page: 0)
            }
            if let whole = assembly.finish().complete { found[position] = whole }
        }
        return found
    }

    /// Users and roles; damaged ones are those of the newest snapshot file that is whole.
    private func salvageAuth(
        _ findings: Findings, _ elsewhere: [String]
    ) throws(KeyspaceError) -> (Bytes, Salvage.Auth) {
        // Where the state record is gone, so may be all that stood beside it.
        if let auth = try blob(Keyspace.authName), !auth.isEmpty || findings.state != nil {
            return (auth, .whole)
        }
        var newest: (path: String, header: SnapshotHeader)?
        for path in elsewhere {
            guard let header = try? SnapshotFile.header(path),
                newest.map({ $0.header.index < header.index }) ?? true
            else { continue }
            newest = (path, header)
        }
        return newest.map { ($0.header.auth, .older($0.path)) } ?? ([], .lost)
    }

    /// Empty if there is none, nil if it is damaged.
    private func blob(_ name: String) throws(KeyspaceError) -> Bytes? {
        var value: Bytes?
        var isMissing = true
        let wanted = MetaName.key(name)
        try walk("meta") { node, _ in
            guard node.key == wanted else { return }
            value = MetaName.open(node.value, under: wanted)
            isMissing = false
        } damaged: { _ in
            // It may have been there.
            isMissing = false
        }
        return isMissing ? [] : value
    }

    /// Every whole record in order, the found ones in their places.
    private func intact(
        _ found: Found, _ visit: (RecordAssembly.Whole) -> Void
    ) throws(KeyspaceError) {
        var rest = found.keys.sorted()[...]
        func visitFound(before position: RecordPosition?) {
            while let next = rest.first, position.map({ next < $0 }) ?? true {
                if let whole = found[next] { visit(whole) }
                rest.removeFirst()
            }
        }
        var last = RecordPosition.none
        func take(_ stored: RecordAssembly.Whole?, _ slice: Slice) {
            guard let stored, let whole = expanded(stored, slice, found: found) else { return }
            visitFound(before: whole.position)
            // Out of order, or here twice: the index of the loader takes each once, rising.
            guard last < whole.position else { return }
            if rest.first == whole.position { rest.removeFirst() }
            last = whole.position
            visit(whole)
        }
        var assembly = RecordAssembly()
        try walk("records") { node, slice in
            take(assembly.take(node.key, node.value, page: 0).complete, slice)
        } damaged: { _ in
        }
        try slice { slice, _ in take(assembly.finish().complete, slice) }
        visitFound(before: nil)
    }

    /// Everything that is intact, as a snapshot file has it.
    private func items(
        _ found: Found, _ visit: (SalvagedState.Item) -> Void
    ) throws(KeyspaceError) {
        try intact(found) { visit(.change($0)) }
        try walk("leases") { node, _ in
            let id = unsafe node.key.withUnsafeBytes { unsafe LeaseEntry.id(of: $0) }
            guard let id, (try? LeaseEntry(decoding: node.value, id: id)) != nil else { return }
            visit(.lease(key: node.key, value: node.value))
        } damaged: { _ in
        }
    }
}

extension KeyspaceScan.Damage {
    /// Changes may be gone that nothing names any more. The index of history is made of them anew.
    fileprivate var isOfHistory: Bool { table == "records" || table == Tables.packedName }
}
