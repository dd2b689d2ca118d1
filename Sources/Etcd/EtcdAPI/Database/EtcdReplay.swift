import Basics
import Keyspace

/// Applies entries of etcd's log to a keyspace that holds etcd's database. The log also has the
/// requests that etcd refused for an alarm or a missing permission, and they are refused again.
/// As at a restart of etcd 3.4, one takes effect if the database no longer has that alarm.
struct EtcdReplay {
    /// For errors.
    let path: String
    let keyspace: Keyspace
    var gate: EtcdGate

    /// Returns whether the entries after `applied` changed keys, leases or users.
    mutating func run(_ entries: [EtcdLog.Entry], after applied: UInt64) throws -> Bool {
        let requests: [EtcdLog.Entry] = entries.filter { !$0.isOfMembers }
        if let last = requests.first(where: { $0.position.index == applied }) { try recover(last) }
        let before = (keyspace.revision, gate.auth, try keyspace.leases().get().map(\.id))
        for entry in requests where entry.position.index > applied {
            do { try apply(try EtcdRequest(entry.fields)) } catch {
                throw EtcdDatabaseError(
                    path,
                    "entry \(entry.position.index) of the log cannot be applied (\(error));"
                        + " \(EtcdDirectory.step)")
            }
        }
        guard !gate.has(EtcdGate.Alarm.corrupt) else {
            throw EtcdDatabaseError(
                path, "etcd has a CORRUPT alarm; replace the damaged member, and disarm the alarm")
        }
        while try keyspace.compactStep() {}
        return try before != (keyspace.revision, gate.auth, keyspace.leases().get().map(\.id))
    }

    private mutating func apply(_ request: EtcdRequest) throws {
        switch request.action {
        case .alarm, .command(.auth): gate.take(request)
        case .command(.nothing): break
        case .command(let command):
            guard let isAdmitted = try gate.admits(request, keysOfLease: keys(ofLease:)) else {
                throw StoreError(.invalid, "only some releases of etcd permit it to its user")
            }
            if isAdmitted { try execute(command) }
        }
    }

    private func execute(_ command: Command) throws {
        var entry = AppliedEntry(index: keyspace.appliedIndex + 1, term: 1, command: command)
        if case .transaction(let request) = command {
            entry.command = .transaction(request.withoutAnswers.keepingAnyValues)
        }
        guard case .transaction(.failure(let error)) = try keyspace.apply([entry]).first else {
            return
        }
        // Any other is a limit of Martlet's, and etcd may have applied the transaction.
        let shared: [StoreError] = [.leaseNotFound, .keyNotFound, .futureRevision]
        guard shared.contains(error) || error.code == .compacted else { throw error }
    }

    private func keys(ofLease id: Int64) throws -> [Bytes] {
        do { return try keyspace.lease(id, keys: true).get().keys } catch {
            guard error == .leaseNotFound else { throw error }
            return []
        }
    }

    // MARK: The database's last entry

    /// etcd 3.5.0 to 3.5.2 can store an entry's index before its effect, and a kill then loses an
    /// acknowledged write. So that entry is applied again, unless the last revision may be its
    /// work. One that changed nothing meets the same state, and changes nothing again.
    private func recover(_ entry: EtcdLog.Entry) throws {
        guard let request = try? EtcdRequest(entry.fields),
            case .command(let command) = request.action,
            try gate.admits(request, keysOfLease: keys(ofLease:)) == true
        else { return }
        if case .transaction(let transaction) = command {
            guard (try? transaction.validate()) != nil,
                try !transaction.leaves.contains(where: mayBeInLastRevision)
            else { return }
        } else if !command.isOfLeases {
            return
        }
        try execute(command)
    }

    private func mayBeInLastRevision(_ operation: Operation) throws -> Bool {
        let revision: Int64 = keyspace.revision
        switch operation {
        case .put(let put):
            return try keyspace.range(RangeRequest(.key(put.key))).get().keyValues.contains {
                $0.modRevision == revision && (put.ignoresValue || $0.value == put.value)
            }
        case .deleteRange(let deletion):
            guard revision > keyspace.compactRevision else { return true }
            let counts: [Int64] = try [revision - 1, revision].map {
                try keyspace.range(RangeRequest(deletion.range, limit: 1, revision: $0)).get().count
            }
            return counts[0] > counts[1]
        case .range, .transaction: return false
        }
    }
}

extension TransactionRequest {
    /// Has the same effect, and stays within Martlet's limit on answers.
    fileprivate var withoutAnswers: TransactionRequest {
        changingOperations { operation in
            switch operation {
            case .range(var range):
                range.countOnly = true
                return .range(range)
            case .put(var put):
                put.wantsPrevious = false
                return .put(put)
            case .deleteRange(let deletion): return .deleteRange(DeleteRangeRequest(deletion.range))
            case .transaction(let nested): return .transaction(nested.withoutAnswers)
            }
        }
    }
}
