import HTTP
import NIOCore
import Store

/// `etcdserverpb.Watch`: any number of watchers on one stream.
struct WatchService: Sendable {
    let access: AccessControl
    let headers: HeaderSource
    /// Of answers in fragments.
    let messageBytesMax: Int
    /// How often a quiet watcher that asked for it is told how far it is.
    let progressInterval: TimeAmount
    let encodings = EventEncodings()

    func register(on router: inout GRPCRouter) {
        router.stream("/etcdserverpb.Watch/Watch", kind: .bidirectional) {
            context, stream in
            WatchConnection(
                access: access, context: context, headers: headers, stream: stream,
                encoding: encodings.of(stream.eventLoop), messageBytesMax: messageBytesMax,
                progressInterval: progressInterval)
        }
    }
}
