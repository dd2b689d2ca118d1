import Basics
import Documents
import EtcdMessages
import HTTP
import Health
import Host
import NIOCore

/// Logs in where a user is given, as `etcdctl --user` does.
enum StoreLogin {
    /// The token for what comes; nil without a user.
    static func token(
        _ user: String?, _ endpoints: [GRPCChannel.Endpoint], _ tls: TLSClientOptions?,
        _ group: any EventLoopGroup
    ) async throws(HostError) -> String? {
        guard let user else { return nil }
        guard let colon = user.firstIndex(of: ":"), colon > user.startIndex else {
            throw HostError("bad --user: it is NAME:PASSWORD")
        }
        let request = PasswordRequest(
            name: Bytes(user[..<colon].utf8), password: Bytes(user[colon...].dropFirst().utf8)
        ).protobufBytes
        let channel = GRPCChannel(endpoints: endpoints, tls: tls, group: group)
        defer { channel.close() }
        switch await channel.call("/etcdserverpb.Auth/Authenticate", request, seconds: 10) {
        case .failure(GRPCStatus.tryElsewhere):
            throw HostError(
                "login: \(await StoreConnection.refusals(of: endpoints, tls, group)); a member"
                    + " without a quorum admits only the role root, with the right password"
            )
        case .failure(let status): throw HostError("login: \(status.message)")
        case .success(let response):
            do throws(DecodingFailure) {
                return try AuthenticateResponse(protobuf: response).token
            } catch {
                throw HostError("login: \(error)")
            }
        }
    }
}
