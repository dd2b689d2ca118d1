import HTTP
import Health
import Host
import HostFiles
import NIOCore
import Store
import Supervisor

extension StoreConnection {
    /// The error for people. If no member took the call, it has the reason of each.
    func explained(_ error: any Error) async -> HostError {
        let plain = HostError(wrapping: error)
        let isRefusal: Bool = [StoreError.outOfService.message, GRPCStatus.tryElsewhere.message]
            .contains(plain.message)
        return isRefusal ? HostError(await refusals()) : plain
    }

    /// Why each endpoint serves no calls.
    func refusals() async -> String { await Self.refusals(of: allEndpoints, tls, group) }

    static func refusals(
        of endpoints: [GRPCChannel.Endpoint], _ tls: TLSClientOptions?, _ group: any EventLoopGroup
    ) async -> String {
        var reasons: [String] = []
        for endpoint in endpoints {
            let channel = GRPCChannel(endpoints: [endpoint], tls: tls, group: group)
            defer { channel.close() }
            reasons.append("\(endpoint.address): \(await channel.reason(for: .tryElsewhere))")
        }
        return ChangeText.printable(reasons.joined(separator: "; "))
    }
}

extension HostError {
    /// The file is written, but a job that saves every night must not take it for a current one.
    static func possiblyBehind(_ file: String, from endpoint: GRPCChannel.Endpoint) -> Self {
        HostError(
            "\(file) is saved, but possibly behind: it is the copy of \(endpoint.address), which no"
                + " quorum has confirmed, and may lack acknowledged writes", kind: .incomplete)
    }
}
