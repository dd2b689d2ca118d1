import Basics
import NIOCore
import Streams

/// What a connection reads, answers and refuses is the same however the peer's bytes arrive.
///
/// The first byte chooses the protocol and the size of the pieces.
enum StreamFrameProperty {
    private final class Peer: DuplexStream {
        let written: Locked<ByteBuffer> = Locked(ByteBuffer())
        private let unread: Locked<ByteBuffer>
        private let piece: Int

        init(_ bytes: ArraySlice<UInt8>, piece: Int) {
            unread = Locked(ByteBuffer(bytes: bytes))
            self.piece = piece
        }

        func read(upTo count: Int) async throws -> ByteBuffer? {
            precondition(count > 0, "a read of nothing")
            return unread.withLock {
                $0.readableBytes == 0
                    ? nil : $0.readSlice(length: min(count, piece, $0.readableBytes))
            }
        }

        func write(_ bytes: ByteBuffer) async throws {
            written.withLock { _ = $0.writeImmutableBuffer(bytes) }
        }
    }

    private struct Record: Equatable {
        var data: ByteBuffer = ByteBuffer()
        /// With the amount of data that came before each.
        var events: [SPDYConnection.Event] = []
        var positions: [Int] = []
        var failure: String?
        var written: ByteBuffer = ByteBuffer()
    }

    static func check(_ input: Bytes) async {
        guard let mode = input.first else { return }
        let (bytes, piece) = (input.dropFirst(), 1 + Int(mode >> 2))
        let whole: Record = await read(Peer(bytes, piece: .max), mode: mode & 3)
        let cut: Record = await read(Peer(bytes, piece: piece), mode: mode & 3)
        precondition(whole == cut, "the frames depend on how their bytes arrive")
        guard mode & 3 < 2 else { return }
        let subprotocol: String = mode & 1 == 0 ? "v5.channel.k8s.io" : "v4.base64.channel.k8s.io"
        let channels = WebSocketChannels(Peer(bytes, piece: piece), subprotocol: subprotocol)
        var count: Int = 0
        while let message = try? await channels.receive() {
            count += message.bytes?.readableBytes ?? 0
            try? await channels.send(message)
        }
        precondition(count <= whole.data.readableBytes, "the channels hold more than the frames")
    }

    private static func read(_ peer: Peer, mode: UInt8) async -> Record {
        var record = Record()
        do {
            if mode < 2 {
                let socket = WebSocket(peer)
                while let bytes = try await socket.read() {
                    precondition(bytes.readableBytes > 0, "an empty part")
                    record.data.writeImmutableBuffer(bytes)
                }
            } else {
                let connection = SPDYConnection(peer, isServer: mode == 2)
                while var event = try await connection.receive() {
                    let position: Int = record.data.readableBytes
                    if case .data(let id, let bytes) = event {
                        record.data.writeImmutableBuffer(bytes)
                        event = .data(id, ByteBuffer())
                        if event == record.events.last { continue }
                    }
                    record.events.append(event)
                    record.positions.append(position)
                }
            }
        } catch {
            record.failure = "\(error)"
        }
        record.written = peer.written.withLock { $0 }
        return record
    }
}
