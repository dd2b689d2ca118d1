import AgentCore
import Basics
import HTTP

extension ProbeRunner {
    /// Calls the standard gRPC health service, whose request and response have one field each.
    func grpc(_ host: String, _ port: Int, service: String, timeout: Int64) async -> ProbeOutcome {
        var request: Bytes = [0x0a]
        var length: Int = service.utf8.count
        while length > 0x7f {
            request.append(UInt8(length & 0x7f) | 0x80)
            length >>= 7
        }
        request.append(UInt8(length))
        request += service.utf8
        let channel = GRPCChannel(
            endpoints: [.init(host: host, port: port)], tls: nil, group: group)
        defer { channel.close() }
        let result: Result<Bytes, GRPCStatus> = await withTaskCancellationHandler {
            await withCheckedContinuation { continuation in
                channel.unary(
                    "/grpc.health.v1.Health/Check", request,
                    timeoutMilliseconds: min(timeout, 86_400) * 1_000
                ) { continuation.resume(returning: $0) }
            }
        } onCancel: {
            channel.close()
        }
        switch result {
        case .success(let response):
            let isServing: Bool = response.starts(with: [0x08, 0x01])
            return ProbeOutcome(
                succeeded: isServing, output: isServing ? "" : "the service is not SERVING")
        case .failure(let status): return ProbeOutcome(succeeded: false, output: status.description)
        }
    }
}
