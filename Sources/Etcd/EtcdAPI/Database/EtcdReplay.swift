import Basics
import Keyspace

/// Applies entries of etcd's log to a keyspace that holds etcd's database. The log also has the
/// requests that etcd refused for an alarm or a missing permission, and they are refused again.
/// As at a restart of etcd 3.4, one takes effect if the database no longer has that alarm.
struct EtcdReplay {
    struct Alarm: Hashable {
        static let noSpace: UInt64 = 1
        static let corrupt: UInt64 = 2

        var member: UInt64
        var kind: UInt64
    }

    /// For errors.
    let path: String
    let keyspace: Keyspace
    var auth: AuthState
    var alarms: Set<Alarm>

    /// Returns whether the entries after `applied` changed keys, leases or users.
    mutating func run(_ entries: [EtcdLog.Entry], after applied: UInt64) throws -> Bool {
        let requests: [EtcdLog.Entry] = entries.filter { !$0.isOfMembers }
        if let last = requests.first(where: { $0.position.index == applied }) { try recover(last) }
        let before = (keyspace.revision, auth, try keyspace.leases().get().map(\.id))
        for entry in requests where entry.position.index > applied {
            do { try apply(try EtcdRequest(entry.fields)) } catch {
                throw EtcdDatabaseError(
                    path,
                    "entry \(entry.position.index) of the log cannot be applied (\(error));"
                        + " \(EtcdDirectory.step)")
            }
        }
        guard !has(Alarm.corrupt) else {
            throw EtcdDatabaseError(
                path, "etcd has a CORRUPT alarm; replace the damaged member, and disarm the alarm")
        }
        while try keyspace.compactStep() {}
        return try before != (keyspace.revision, auth, keyspace.leases().get().map(\.id))
    }

    private func has(_ kind: UInt64) -> Bool { alarms.contains { $0.kind == kind } }

    private mutating func apply(_ request: EtcdRequest) throws {
        switch request.action {
        case .alarm(let alarm, isRaised: true): alarms.insert(alarm)
        case .alarm(let alarm, isRaised: false): alarms.remove(alarm)
        case .command(.nothing): break
        case .command(.auth(let change)):
            // A change that fails here failed in etcd.
            if !auth.isEnabled || auth.isRoot(request.user) { try? auth.apply(change) }
        case .command(let command):
            guard !isStoppedByAlarm(command) else { return }
            guard let isPermitted = try permits(command, request) else {
                throw StoreError(.invalid, "only some releases of etcd permit it to its user")
            }
            if isPermitted { try execute(command) }
        }
    }

    private func execute(_ command: Command) throws {
        var entry = AppliedEntry(index: keyspace.appliedIndex + 1, term: 1, command: command)
        if case .transaction(let request) = command {
            entry.command = .transaction(request.withoutAnswers)
        }
        guard case .transaction(.failure(let error)) = try keyspace.apply([entry]).first else {
            return
        }
        // Any other is a limit of Martlet's, and etcd may have applied the transaction.
        let shared: [StoreError] = [.leaseNotFound, .keyNotFound, .futureRevision]
        guard shared.contains(error) || error.code == .compacted else { throw error }
    }

    private func isStoppedByAlarm(_ command: Command) -> Bool {
        if has(Alarm.corrupt) { return true }
        guard has(Alarm.noSpace) else { return false }
        if case .leaseGrant = command { return true }
        guard case .transaction(let request) = command else { return false }
        return (request.success + request.failure).contains {
            if case .put = $0 { true } else { false }
        }
    }

    // MARK: Permissions

    /// Nil if releases of etcd differ.
    private func permits(_ command: Command, _ request: EtcdRequest) throws -> Bool? {
        guard auth.isEnabled else { return true }
        let permit: AuthPermit = AuthSnapshot(auth).permit(request.user)
        let isCurrent: Bool = request.authRevision >= auth.revision
        switch command {
        case .leaseRevoke(let id):
            let keys: [Bytes] = try keys(ofLease: id)
            return keys.isEmpty || permit.isUnrestricted
                || isCurrent && permit.refusal(writingAll: keys) == nil
        case .transaction(let transaction):
            guard isCurrent else { return false }
            var refusal: StoreError? = permit.refusal(of: transaction)
            for case .put(let put) in transaction.leaves where !permit.isUnrestricted {
                refusal = try refusal ?? permit.refusal(writingAll: keys(ofLease: put.lease))
            }
            guard refusal != nil, request.isTransaction else { return refusal == nil }
            return permit.refusal(of: transaction.alwaysChecked) == nil ? nil : false
        default: return true
        }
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
            case .command(let command) = request.action, !isStoppedByAlarm(command),
            try permits(command, request) == true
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
    /// The operations of all branches, at every depth.
    fileprivate var leaves: [Operation] {
        (success + failure).flatMap { operation in
            if case .transaction(let nested) = operation { nested.leaves } else { [operation] }
        }
    }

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

    /// The part for which every release of etcd demands permissions.
    fileprivate var alwaysChecked: TransactionRequest {
        changingOperations { operation in
            switch operation {
            case .put(let put): .put(PutRequest(key: put.key, value: []))
            case .transaction: nil
            case .range, .deleteRange: operation
            }
        }
    }

    private func changingOperations(_ change: (Operation) -> Operation?) -> TransactionRequest {
        TransactionRequest(
            compares: compares, success: success.compactMap(change),
            failure: failure.compactMap(change))
    }
}
