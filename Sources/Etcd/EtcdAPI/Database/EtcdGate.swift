package import Basics
package import Keyspace

/// The users and alarms by which etcd refuses an entry of its log when it applies it.
package struct EtcdGate {
    package struct Alarm: Hashable {
        static let noSpace: UInt64 = 1
        static let corrupt: UInt64 = 2

        var member: UInt64
        var kind: UInt64
    }

    package var auth: AuthState
    package var alarms: Set<Alarm>

    package init(auth: AuthState = AuthState(), alarms: Set<Alarm> = []) {
        (self.auth, self.alarms) = (auth, alarms)
    }

    func has(_ kind: UInt64) -> Bool { alarms.contains { $0.kind == kind } }

    /// Applies a change of alarms, users or roles. Other requests change nothing.
    package mutating func take(_ request: EtcdRequest) {
        switch request.action {
        case .alarm(let alarm, isRaised: true): alarms.insert(alarm)
        case .alarm(let alarm, isRaised: false): alarms.remove(alarm)
        case .command(.auth(let change)):
            // A change that fails here failed in etcd.
            if !auth.isEnabled || auth.isRoot(request.user) { try? auth.apply(change) }
        case .command: break
        }
    }

    /// Whether etcd carried out a request for keys or leases; nil if its releases differ.
    package func admits(_ request: EtcdRequest, keysOfLease: (Int64) throws -> [Bytes]) rethrows
        -> Bool?
    {
        guard case .command(let command) = request.action else { return true }
        if isStoppedByAlarm(command) { return false }
        guard auth.isEnabled else { return true }
        let permit: AuthPermit = AuthSnapshot(auth).permit(request.user)
        let isCurrent: Bool = request.authRevision >= auth.revision
        switch command {
        case .leaseRevoke(let id):
            if permit.isUnrestricted { return true }
            let keys: [Bytes] = try keysOfLease(id)
            return keys.isEmpty || isCurrent && permit.refusal(writingAll: keys) == nil
        case .transaction(let transaction):
            guard isCurrent else { return false }
            var refusal: StoreError? = permit.refusal(of: transaction)
            for case .put(let put) in transaction.leaves
            where !permit.isUnrestricted && put.lease != 0 {
                refusal = try refusal ?? permit.refusal(writingAll: keysOfLease(put.lease))
            }
            guard refusal != nil, request.isTransaction else { return refusal == nil }
            return permit.refusal(of: transaction.alwaysChecked) == nil ? nil : false
        default: return true
        }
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
}

extension EtcdGate.Alarm {
    /// From a key of the bucket `alarm`.
    package init(stored key: Bytes) throws {
        let alarm = try EtcdFields(key)
        self.init(member: alarm.number(1), kind: alarm.number(2))
    }
}

extension TransactionRequest {
    /// The operations of all branches, at every depth.
    package var leaves: [Operation] {
        (success + failure).flatMap { operation in
            if case .transaction(let nested) = operation { nested.leaves } else { [operation] }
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
}
