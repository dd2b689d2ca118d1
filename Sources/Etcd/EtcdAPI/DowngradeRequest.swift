import Basics
import Documents
import EtcdMessages
import HTTP

/// `Maintenance.Downgrade`. There is no older version of this store to go to, so each of its
/// requests gets the error with which etcd refuses an impossible one.
extension DowngradeRequest {
    static func refusal(of message: Bytes) -> GRPCStatus {
        let request: DowngradeRequest
        do throws(DecodingFailure) {
            request = try DowngradeRequest(protobuf: message)
        } catch {
            return GRPCStatus(error)
        }
        switch request.action {
        case 0, 1:
            return isVersion(request.version)
                ? GRPCStatus(.invalidArgument, "etcdserver: invalid downgrade target version")
                : GRPCStatus(
                    .invalidArgument, "etcdserver: wrong downgrade target version format")
        case 2: return GRPCStatus(.failedPrecondition, "etcdserver: no inflight downgrade job")
        default: return GRPCStatus(.unknown, "etcdserver: unknown method")
        }
    }

    /// `3.5` or `3.5.0`.
    private static func isVersion(_ text: String) -> Bool {
        let parts = text.split(separator: ".", omittingEmptySubsequences: false)
        return (2...3).contains(parts.count) && parts.allSatisfy { UInt32($0) != nil }
    }
}
