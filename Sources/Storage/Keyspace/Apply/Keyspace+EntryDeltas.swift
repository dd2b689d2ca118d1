import Basics

extension Keyspace {
    /// The command with deltas in place of the values that are similar to those they replace. Nil
    /// if there are none, as when this replica has another revision of their keys.
    public func shortened(
        _ command: Command, valueBytesMin: Int
    ) -> (command: Command, sources: [DeltaSource])? {
        let puts: [GuardedPut] = command.guardedPuts.filter { $0.value.count >= valueBytesMin }
        guard !puts.isEmpty else { return nil }
        var (deltas, sources): ([ValueDelta], [DeltaSource]) = ([], [])
        // Damage is noted by the read, and the whole values do as well.
        try? readers.read { view throws(KeyspaceError) in
            for put in puts {
                guard let entry: IndexEntry = try view.indexed(put.key),
                    entry.revision == put.baseRevision || Mutant.isOn(.deltaFromOtherRevision),
                    entry.valueBytes > 0, entry.valueBytes / 4 <= put.value.count,
                    case let base = try view.value(of: entry),
                    let delta = ValueDelta(put, from: base)
                else { continue }
                let hash: UInt64 = try view.hash(of: entry)
                deltas.append(delta)
                sources.append(
                    DeltaSource(
                        position: put.position, baseHash: hash, base: base, value: put.value))
            }
        }
        guard !deltas.isEmpty else { return nil }
        return (.deltas(deltas, command.replacing(deltas.map { ($0.position, []) })), sources)
    }
}

extension Applier {
    /// Builds the values of a command with deltas, and applies it.
    ///
    /// A wrong checksum means that this member or the proposer has diverged. The command is then
    /// refused, so that one wrong member cannot stop the others, and the hashes tell which it is.
    mutating func applyDeltas(_ command: Command) throws(KeyspaceError) -> CommandResult {
        var values: [(position: Int, value: Bytes)] = []
        for (delta, put) in command.deltaPuts {
            guard let entry: IndexEntry = try view.current(put.key),
                entry.revision == put.baseRevision || Mutant.isOn(.deltaBeforeGuard)
            else {
                // The guard fails, so no put takes place.
                return try apply(command.replacing([]))
            }
            let value: Bytes?
            if let source: DeltaSource = sources.dropFirst(values.count).first,
                source.position == put.position, source.baseHash == entry.recordHash
            {
                (value, lastBase) = (source.value, (entry.position, source.base))
            } else if values.isEmpty, events.loadsPrevious {
                let base: Bytes = try view.value(of: entry)
                (value, lastBase) = (delta.applied(to: base), (entry.position, base))
            } else if events.keepsNone, let update: PutRequest = command.loneUpdate {
                let result: CommandResult? = unsafe try delta.withValue(from: entry, in: view) {
                    value throws(KeyspaceError) in
                    if case .deltas(_, .stamped(let stamp, let stamped)) = command,
                        let refusal: StoreError = try refusal(of: stamped, stamp)
                    {
                        return command.refused(refusal)
                    }
                    return .transaction(unsafe try apply(update, value: value))
                }
                return result ?? command.refused(.otherBase)
            } else {
                value = unsafe try delta.withValue(from: entry, in: view) { unsafe $0.bytes }
            }
            guard let value else { return command.refused(.otherBase) }
            values.append((put.position, value))
        }
        return try apply(command.replacing(values))
    }
}

extension Command {
    /// The put of a valid transaction with a delta that does nothing else if its one guard holds.
    fileprivate var loneUpdate: PutRequest? {
        guard case .transaction(let request) = unstamped, request.compares.count == 1,
            (try? request.validate()) != nil
        else { return nil }
        return request.onlyPutOnSuccess
    }
}

extension StoreError {
    package static let otherBase = StoreError(
        .unavailable, "martlet: the members differ in the value that this write replaces")
}
