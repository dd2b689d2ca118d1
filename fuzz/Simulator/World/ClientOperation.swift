public import Basics
public import Keyspace
import ReplicaCore

/// What a simulated client asks.
public enum ClientRequest: Sendable {
    case command(Command)
    case range(RangeRequest)
    /// A transaction that only reads.
    case reads(TransactionRequest)
    case keepAlive(Int64)

    var text: String {
        switch self {
        case .command(.transaction(let request)), .reads(let request):
            "transaction, \(request.compares.count) compares, then "
                + (request.success + request.failure).map(Self.text).joined(separator: ", ")
        case .command(let command): "\(command)"
        case .range: "range"
        case .keepAlive(let id): "keep alive \(id)"
        }
    }

    private static func text(_ operation: Operation) -> String {
        switch operation {
        case .put(let put):
            "put \(String(decoding: put.key, as: UTF8.self)) "
                + "\(String(decoding: put.value, as: UTF8.self)) lease \(put.lease)"
        case .deleteRange(let request):
            "delete from \(String(decoding: request.range.start, as: UTF8.self))"
        case .range: "range"
        case .transaction: "transaction"
        }
    }
}

/// What a client hears.
enum ClientReply: Sendable {
    case failed(StoreError)
    case result(CommandResult)
    case range(RangeResponse)
    case keptAlive(Int64)
}

/// One operation of one client, from the call to the end of the run.
public struct ClientOperation: Sendable {
    var client: Int
    var request: ClientRequest
    /// Of a command: names it in the log.
    public var payload: Bytes?
    var called: Int
    var calledAt: UInt64
    /// The replica that was asked.
    var replica: Int = 0
    /// When the client had a reply or gave up.
    var endedAt: UInt64?
    var isOpen: Bool { endedAt == nil }
    /// Kept only for a `Recording`.
    var reply: ClientReply?
    /// The client was told that its command is not even proposed.
    public var isRefused = false
    /// A digest of the answer; nil while nothing of use was heard.
    public var answer: UInt64?
    public var returned = Int.max

    public init(client: Int, request: ClientRequest, called: Int, calledAt: UInt64) {
        self.client = client
        self.request = request
        self.called = called
        self.calledAt = calledAt
    }
}

/// A client asks one thing at a time.
struct Client: Sendable {
    /// The replica to ask next; 0 for any.
    var target = 0
    /// Keys as last seen.
    var seen: [KeyValue] = []
    /// Revision last seen.
    var revision: Int64 = 1
    var leases: [Int64] = []
    var successes = 0
    /// After the faults have ended: what it is to reach.
    var successesWanted = Int.max
}
