import Basics
import EtcdAPI
import Keyspace

/// A request in etcd's log, with what is known about the store when etcd applied it.
struct EtcdStep {
    /// Thrown for the keys of a lease where they are not known.
    struct UnknownKeys: Error {}

    let index: UInt64
    let request: EtcdRequest
    var isCommitted: Bool = false
    /// Nil if the users or the alarms of that time are not known.
    var gate: EtcdGate?
    /// Whether each lease that the request names existed; absent if that is not known.
    var leases: [Int64: Bool] = [:]

    var command: Command {
        if case .command(let command) = request.action { command } else { .nothing }
    }

    /// Of both branches of a transaction.
    var operations: [Operation] {
        if case .transaction(let transaction) = command { transaction.leaves } else { [] }
    }

    var puts: [PutRequest] {
        operations.compactMap { if case .put(let put) = $0 { put } else { nil } }
    }

    var deletions: [KeyRange] {
        operations.compactMap {
            if case .deleteRange(let delete) = $0 { delete.range } else { nil }
        }
    }

    var revokedLease: Int64? {
        if case .leaseRevoke(let id) = command { id } else { nil }
    }

    var mayChangeKeys: Bool { revokedLease != nil || !puts.isEmpty || !deletions.isEmpty }

    var changesAuth: Bool {
        if case .auth = command { true } else { false }
    }

    var enablesAuth: Bool {
        if case .auth(.enable) = command { true } else { false }
    }

    var switchesAuth: Bool { enablesAuth || command == .auth(.disable) }

    var changesAlarms: Bool {
        if case .alarm = request.action { true } else { false }
    }

    /// Whether it was committed and got past users and alarms; nil if that is not known.
    func isAdmitted(keysOfLease: (Int64) throws -> [Bytes] = { _ in throw UnknownKeys() }) -> Bool?
    {
        guard isCommitted, let gate else { return nil }
        return try? gate.admits(request, keysOfLease: keysOfLease)
    }
}
