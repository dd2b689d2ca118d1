import HTTP
import NIOCore

/// Resets a stream that is no `Exchange` when its credential ends. The connection keeps a receiver
/// for as long as its stream is open.
final class MonitoredReceiver: HTTPRequestReceiver {
    private let inner: any HTTPRequestReceiver
    private let monitor: CredentialMonitor
    private let ticket: CredentialMonitor.Ticket?

    init(
        _ handler: any HTTPHandler, _ head: HTTPRequestHead, _ stream: any HTTPServerStream,
        _ monitor: CredentialMonitor
    ) {
        self.monitor = monitor
        ticket = CredentialMonitor.Credential(head).map {
            monitor.follow($0) { _ in stream.reset() }
        }
        inner = handler.handle(head, stream)
    }

    deinit { if let ticket { monitor.release(ticket) } }

    func receive(_ bytes: ByteBuffer) { inner.receive(bytes) }
    func receiveEnd() { inner.receiveEnd() }
    func cancelled() { inner.cancelled() }
}
