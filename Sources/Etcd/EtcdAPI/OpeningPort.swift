import Basics
import Documents
public import HTTP
import NIOCore
import Synchronization

/// A client or metrics port that is bound while the replica still opens its directory.
///
/// Until `serve`, it passes liveness probes, fails all other pages with the progress, and sends
/// gRPC clients to another member. Afterwards the same connections reach the real port.
public final class OpeningPort: HTTPHandler {
    private final class Successor: Sendable {
        let port: EtcdPort

        init(_ port: EtcdPort) {
            self.port = port
        }
    }

    private let progress: @Sendable () -> String
    private let successor: AtomicLazyReference<Successor> = AtomicLazyReference()

    /// - Parameter progress: says in one line what the replica is doing.
    public init(progress: @escaping @Sendable () -> String) {
        self.progress = progress
    }

    /// Hands all later requests to `port`. Only the first call counts.
    public func serve(_ port: EtcdPort) { _ = successor.storeIfNil(Successor(port)) }

    /// A connection keeps the result, so an early one must look for the successor each time.
    public func beginning(_ head: HTTPRequestHead) -> HTTPRequestBeginning {
        if let successor = successor.load() { return successor.port.beginning(head) }
        return { self.handle(head, $0) }
    }

    /// Answers at once until `serve`; no request waits for the replica.
    public func handle(
        _ head: HTTPRequestHead, _ stream: any HTTPServerStream
    ) -> any HTTPRequestReceiver {
        if let successor = successor.load() { return successor.port.handle(head, stream) }
        let text: String = progress()
        if head.path == AdminService.problemPath {
            var router = GRPCRouter()
            router.unary(empty: head.path) { _, reply in reply(Bytes(text.utf8)) }
            return router.handle(head, stream)
        }
        let isLive: Bool = HealthPages.asksForLiveness(head)
        if head.headers.first("content-type")?.hasPrefix("application/grpc") == true {
            let refusal: GRPCStatus = .tryElsewhere
            stream.respond(
                status: 200, headers: ["content-type": "application/grpc"], body: nil,
                trailers: [
                    "grpc-status": "\(refusal.code.rawValue)", "grpc-message": refusal.message,
                ])
        } else if head.path == "/health" {
            stream.answer(
                isLive ? 200 : 503,
                ["health": .string("\(isLive)"), "reason": .string(isLive ? "" : text)])
        } else if head.path.hasPrefix("/v3") {
            stream.answer(503, GRPCStatus(.unavailable, text).json)
        } else {
            let body = ByteBuffer(string: (isLive ? "ok" : text) + "\n")
            stream.respond(
                status: isLive ? 200 : 503,
                headers: [
                    "content-type": "text/plain; charset=utf-8",
                    "content-length": "\(body.readableBytes)",
                ], body: body)
        }
        return IgnoringReceiver(stream)
    }
}
