import Basics
import ClusterDNS

/// Whatever a pod asks and whatever an upstream server answers, a reply has the query's id and
/// question, fits into its datagram, and can be read.
enum DNSProperty {
    static func check(_ input: Bytes) {
        guard let address = IPAddress("10.244.0.1"), let range = IPNetwork("10.96.0.0/16"),
            let name = DNSName("outside.test")
        else { preconditionFailure("invalid constants") }
        let zone = ClusterZone(serverAddress: address, ranges: [range])
        for isTCP in [false, true] {
            ask(input, of: zone, isTCP: isTCP, upstream: DNSMessage(status: .nameError))
        }
        guard let response = DNSMessage(wire: input) else { return }
        var query = DNSMessage()
        query.id = 7
        query.questions = [DNSRecord(name, .a)]
        ask(query.wire ?? [], of: zone, isTCP: false, upstream: response)
    }

    private static func ask(_ bytes: Bytes, of zone: ClusterZone, isTCP: Bool, upstream: DNSMessage)
    {
        var resolver = Resolver(zone: zone)
        let request = Resolver.Request(bytes, isTCP: isTCP, rotation: 1)
        var step: Resolver.Step = resolver.respond(to: request)
        if case .forward(let query) = step {
            step = resolver.resume(request, query: query, response: upstream)
        } else {
            precondition(resolver.respond(to: request) == step, "the cache gives another reply")
        }
        guard case .reply(let wire) = step else {
            return precondition(
                step == .ignore && (bytes.count < 12 || bytes[2] >= 0x80), "a query has no reply")
        }
        guard let reply = DNSMessage(wire: wire) else { preconditionFailure("a malformed reply") }
        precondition(wire.prefix(2) == bytes.prefix(2) && reply.flags.contains(.response))
        let query: DNSMessage? = DNSMessage(wire: bytes)
        let room: Int = max(512, Int(query?.edns?.payloadBytes ?? 0))
        precondition(isTCP || wire.count <= room, "the reply does not fit")
        if let query, query.questions.count == 1 {
            precondition(reply.questions == query.questions, "the reply has another question")
        }
    }
}
