package import Basics
package import NIOCore
package import PluginParameters

/// The addresses of a name whose domain has its own servers among `upstreams`, and nil for any
/// other name. They are IPv6 addresses only if it has no others, and none if it does not resolve.
/// It blocks, so it must not be called on an event loop.
package func resolveForwardedName(
    _ text: String, among upstreams: [DNSUpstream], on loop: any EventLoop
) -> [IPAddress]? {
    guard let name = DNSName(text)?.lowercased else { return nil }
    let servers = DNSUpstream.chosen(among: upstreams, for: name.labels)
    guard servers.first?.domain.isEmpty == false else { return nil }
    servers: for server in servers {
        for type in [RecordType.a, .aaaa] {
            let query = UpstreamQuery(
                question: DNSRecord(name, type), wantsSignatures: false, disablesChecking: false)
            let message = query.message(id: .random(in: .min ... .max))
            let asked = loop.flatSubmit { UpstreamExchange.ask(server, message, on: loop) }
            guard let response = try? asked.wait(), response.isConclusive else { continue servers }
            let found = response.answers.filter { $0.type == type }
            if !found.isEmpty { return found.compactMap { IPAddress(bytes: $0.data) } }
        }
        break
    }
    return []
}
