package import Basics
import EtcdAPI
package import HTTP

extension GRPCChannel {
    /// Makes a call with one message each way.
    package func call(
        _ path: String, _ message: Bytes = [], seconds: Int64
    ) async -> Result<Bytes, GRPCStatus> {
        await withCheckedContinuation { continuation in
            unary(path, message, timeoutMilliseconds: seconds * 1_000) {
                continuation.resume(returning: $0)
            }
        }
    }

    /// As `call` on a channel with one endpoint, but a failure's message is its `reason`.
    package func callExplained(
        _ path: String, _ message: Bytes = [], seconds: Int64
    ) async -> Result<Bytes, GRPCStatus> {
        let result: Result<Bytes, GRPCStatus> = await call(path, message, seconds: seconds)
        guard case .failure(let status) = result else { return result }
        return .failure(GRPCStatus(status.code, await reason(for: status)))
    }

    /// Why a call to this channel's only endpoint failed, for people. `tryElsewhere` cannot say
    /// that, because etcd's clients fail over only on its exact words. So the member is asked.
    package func reason(for status: GRPCStatus) async -> String {
        guard status == .tryElsewhere else { return status.message }
        switch await call(AdminService.problemPath, seconds: 3) {
        case .success([]): return "it is in service now; try again"
        case .success(let text): return "out of service: \(String(decoding: text, as: UTF8.self))"
        case .failure(let failure) where failure.code == .unimplemented:
            return "out of service: it has no quorum, space or data"
        case .failure(let failure): return failure.message
        }
    }
}
