import Basics

/// Joins the resolver to the clock and the forwarder. Confined to the server's event loop.
final class DNSService {
    var resolver: Resolver
    /// Until the Services are known, a negative answer would be wrong, and clients would cache it.
    var isLoaded: Bool = false
    var failed: FailedLookups = FailedLookups()
    var connectionCount: Int = 0
    private let forwarder: Forwarder
    private var random: SeededRandom = SeededRandom(seed: .random(in: .min ... .max))

    init(resolver: Resolver, forwarder: Forwarder) {
        self.resolver = resolver
        self.forwarder = forwarder
    }

    func respond(to bytes: Bytes, isTCP: Bool) -> Resolver.Step {
        isLoaded ? resolver.respond(to: request(bytes, isTCP)) : .ignore
    }

    /// Carries a step through to the reply, or to nil if there is none.
    func complete(
        _ step: Resolver.Step, of bytes: Bytes, isTCP: Bool, then send: @escaping (Bytes?) -> Void
    ) {
        switch step {
        case .reply(let reply): send(reply)
        case .ignore: send(nil)
        case .forward(let query):
            forwarder.ask(query) { [self] response in
                let next: Resolver.Step = resolver.resume(
                    request(bytes, isTCP), query: query, response: response)
                complete(next, of: bytes, isTCP: isTCP, then: send)
            }
        }
    }

    private func request(_ bytes: Bytes, _ isTCP: Bool) -> Resolver.Request {
        Resolver.Request(
            bytes, isTCP: isTCP, now: MonotonicTime.now().nanoseconds / 1_000_000_000,
            rotation: UInt16(truncatingIfNeeded: random.next()))
    }
}
