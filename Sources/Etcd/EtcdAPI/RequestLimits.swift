public import Basics
import HTTP
import Store

/// What one server takes of its clients. It is said at the door only: replicas have to do the same
/// with what is in the log, whatever their servers' limits are.
public struct RequestLimits: Sendable, Hashable {
    /// etcd's `--max-request-bytes`.
    public var bytesMax: Int
    /// etcd's `--max-txn-ops`.
    public var operationsMax: Int

    public init(
        bytesMax: Int = Limits.requestBytesMax,
        operationsMax: Int = Limits.transactionOperationsMax
    ) {
        self.bytesMax = bytesMax
        self.operationsMax = operationsMax
    }

    /// Why a request is not looked at; nil if it may be.
    func refusal(of message: Bytes) -> GRPCStatus? { refusal(ofBytes: message.count) }

    func refusal(ofBytes count: Int) -> GRPCStatus? {
        count > bytesMax ? GRPCStatus(StoreError.requestTooLarge) : nil
    }
}
