import Basics
public import Keyspace

extension SnapshotSurvey {
    /// Writes what is intact of a damaged snapshot file into a new one.
    ///
    /// The changes that are lost are named where a later change of the same key is intact: it says
    /// what it replaced. What else stood in the damaged places, only `damage` tells. If anything is
    /// lost, what is left is compacted up to its revision.
    public static func salvage(
        _ path: String, createdMilliseconds: UInt64, to target: String
    ) throws(KeyspaceError) -> (survey: SnapshotSurvey, salvage: Salvage) {
        let file = try InputFile(path)
        let begin = try SnapshotSurvey(headerOf: file)
        guard let old = begin.header, let stored = begin.stored else {
            throw KeyspaceError(
                .badSnapshot,
                "\(path) at byte 0: without its header nothing says which cluster and revision the"
                    + " rest is of")
        }
        var survey = begin
        var state = SalvagedState(stored)
        try survey.walkItems(file) { state.note($0) }
        // A change that has outlived a compaction was its key's last one up to that revision.
        let end: RecordPosition = survey.lossEnd
        state.settle(isDamaged: !survey.damage.isEmpty) { _, position in
            position < end && end.revision > stored.compactDone ? .unknown : .exists
        }
        let header = SnapshotHeader(
            clusterID: old.clusterID, state.stored.state, membership: old.membership,
            auth: old.auth, createdMilliseconds: createdMilliseconds, keys: state.keys)
        let records = try state.write(header, to: target) { visit throws(KeyspaceError) in
            var again = begin
            try again.walkItems(file, visit)
        }
        return (
            survey,
            Salvage(
                header: header, lost: state.lost, lostLeases: state.lostLeases, foundLoose: 0,
                foundElsewhere: 0, records: records, entriesLost: survey.entriesLost,
                doubtful: state.doubtful, mayLackMore: survey.hasLoss)
        )
    }

    /// Visits everything that is intact.
    private mutating func walkItems(
        _ file: InputFile, _ visit: (SalvagedState.Item) -> Void
    ) throws(KeyspaceError) {
        var assembly = RecordAssembly()
        var last = RecordPosition.none
        func take(_ step: RecordAssembly.Step) {
            // Chunks may be out of place, or here twice.
            guard let change = step.complete, last < change.position else { return }
            last = change.position
            visit(.change(change))
        }
        try walk(file) { entry in
            switch entry.table {
            case .records: take(assembly.take(entry.key, entry.value, page: 0))
            case .leases:
                take(assembly.finish())
                visit(.lease(key: entry.key, value: entry.value))
            }
        }
        take(assembly.finish())
    }
}
