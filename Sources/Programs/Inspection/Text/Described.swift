import Basics
import EtcdAPI
import Keyspace
import Raft

/// An entry in words.
struct Described {
    let index: UInt64
    let term: UInt64
    let bytes: Int
    var type: String
    var text: String
    var milliseconds: UInt64 = 0
    private(set) var command: Command?

    init(_ entry: EtcdEntries.Entry) {
        (index, term, bytes) = (entry.index, entry.term, entry.bytes)
        switch entry.request {
        case .command(let command):
            self.command = command
            (type, text) = (CommandText.type(command), CommandText.describe(command))
        case .other(let type, let text): (self.type, self.text) = (type, text)
        }
    }

    init(_ entry: Entry) {
        (index, term, bytes) = (entry.index, entry.term, entry.payload.count)
        guard entry.kind == .normal else {
            type = "membership"
            text = CommandText.describe(membership: entry.payload)
            return
        }
        milliseconds = Command.milliseconds(of: entry.payload)
        do throws(DecodingFailure) {
            let command = try Command(decoding: entry.payload)
            self.command = command
            type = CommandText.type(command)
            text = CommandText.describe(command)
        } catch {
            type = "damaged"
            text = "payload that does not decode: \(error)"
        }
    }

    /// A deletion has no value, nor has a put that keeps the old one. That of a delta is empty.
    typealias Write = (range: KeyRange, value: Bytes?)

    /// Whether the entry may change keys.
    var isWrite: Bool { type == "lease-revoke" || !writes.isEmpty }

    /// Of both branches of a transaction.
    var writes: [Write] {
        switch command?.unstamped {
        case .transaction(let request): Self.writes(request)
        case .commit(let request):
            request.mutations.map { mutation -> Write in
                switch mutation {
                case .put(let key, let value, _): (.key(key), value)
                case .delete(let key): (.key(key), nil)
                }
            }
        default: []
        }
    }

    /// Whether the entry writes this key, or a range that holds it.
    func touches(_ key: Bytes) -> Bool { writes.contains { $0.range.contains(key) } }

    private static func writes(_ request: TransactionRequest) -> [Write] {
        (request.success + request.failure).flatMap { operation -> [Write] in
            switch operation {
            case .put(let put): [(.key(put.key), put.ignoresValue ? nil : put.value)]
            case .deleteRange(let delete): [(delete.range, nil)]
            case .range: []
            case .transaction(let nested): writes(nested)
            }
        }
    }
}
