import Basics
import GateCalls
import HTTP
import NIOCore
import RemoteStore
import Store

/// One process's connection to the node gate.
struct GateConnection: Sendable {
    let endpoint: GRPCChannel.Endpoint
    let tls: TLSClientOptions
    let channel: GRPCChannel
    let store: RemoteStore
    let tally: Tally

    init(port: Int, tls: TLSClientOptions, isAgent: Bool, loop: any EventLoop, tally: Tally) {
        endpoint = GRPCChannel.Endpoint(host: "127.0.0.1", port: port)
        channel = GRPCChannel(
            endpoints: [endpoint], tls: tls, group: loop,
            limits: GateCaller.limits(isAgent: isAgent))
        store = RemoteStore(channel: channel)
        self.tls = tls
        self.tally = tally
    }

    static func prefix(_ text: String) -> KeyRange { .prefix(Bytes(text.utf8)) }

    func get(_ key: Bytes) async throws -> KeyValue? {
        try await store.range(RangeRequest(.key(key))).keyValues.first
    }

    /// Lists and watches a range, and passes on every value that is put. With `sweepSeconds` it
    /// does so as an object cache does: it lists in pages and asks for progress that often.
    func follow(
        _ range: KeyRange, sweepSeconds: Int64? = nil,
        onWatch: (any WatchStream) -> Void = { _ in },
        _ put: (KeyValue) -> Void = { _ in }
    ) async {
        await tally.retry("watch of \(range.start.readable)") {
            var request = RangeRequest(range, limit: sweepSeconds == nil ? 0 : 500)
            while true {
                let page: RangeResponse = try await store.range(request)
                page.keyValues.forEach(put)
                if request.revision == 0 { request.revision = page.revision }
                guard page.more, let last: KeyValue = page.keyValues.last else { break }
                request.range.start = last.key + [0]
            }
            let watch: any WatchStream = store.watch(
                WatchRequest(range, startRevision: request.revision + 1))
            onWatch(watch)
            let timer: RepeatedTask? = sweepSeconds.map { seconds in
                channel.eventLoop.scheduleRepeatedTask(
                    initialDelay: .seconds(seconds), delay: .seconds(seconds)
                ) { _ in watch.requestProgress() }
            }
            defer {
                timer?.cancel()
                watch.cancel()
            }
            while true {
                for event in try await watch.next().events where event.kind == .put {
                    put(event.keyValue)
                }
            }
        }
    }
}
