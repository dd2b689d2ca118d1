import Basics
import Documents
import EtcdMessages
import HTTP
import LocalStore
import NIOCore
import Store

/// `Maintenance.Snapshot`: streams a database file of etcd, so that `etcdctl snapshot save` and
/// what restores its files go on working. `martlet store snapshot save` has a format of its own,
/// which is smaller and can be resumed.
struct DatabaseService: Sendable {
    let headers: HeaderSource
    let access: AccessControl
    let admin: any StoreAdmin

    func register(on router: inout GRPCRouter) {
        router.stream("/etcdserverpb.Maintenance/Snapshot") { context, stream in
            RecipeCall(stream) { message in
                do throws(DecodingFailure) {
                    _ = try EmptyRequest(protobuf: message)
                } catch {
                    stream.finish(GRPCStatus(error))
                    return nil
                }
                if let error = access.refusalOfRoot(context) {
                    stream.finish(GRPCStatus(error))
                    return nil
                }
                let transfer = DatabaseTransfer(headers, admin, stream)
                transfer.begin(
                    takesCopy: context.headers.first(AdminService.needsQuorumHeader) == nil)
                return { transfer.cancel() }
            }
        }
    }
}

/// One client's download. Reads the next piece when the client has taken the one before.
final class DatabaseTransfer: @unchecked Sendable {
    // Sendable because all state belongs to the stream's event loop.

    /// As etcd's.
    private static let pieceBytes = 32 << 10
    /// Several pieces are read at once, because each read goes to another thread and back.
    private static let readBytes: Int = 8 * pieceBytes

    private let headers: HeaderSource
    private let admin: any StoreAdmin
    private let stream: GRPCServerStream
    private var opened: OpenedSnapshot?
    private var offset: UInt64 = 0
    private var isOver = false

    init(_ headers: HeaderSource, _ admin: any StoreAdmin, _ stream: GRPCServerStream) {
        self.headers = headers
        self.admin = admin
        self.stream = stream
    }

    /// - Parameter takesCopy: whether a member that is out of service sends its copy, as etcd does.
    func begin(takesCopy: Bool) {
        admin.openSnapshot(.etcdDatabase) { result in
            guard takesCopy, case .failure(StoreError.outOfService) = result else {
                return self.take(result)
            }
            self.admin.openCopy(.etcdDatabase) { self.take($0) }
        }
    }

    private func take(_ result: Result<OpenedSnapshot, StoreError>) {
        stream.eventLoop.execute {
            switch result {
            case .success(let opened):
                self.opened = opened
                if self.isOver { self.close() } else { self.sendOn() }
            case .failure(let error):
                if !self.isOver { self.stream.finish(GRPCStatus(error)) }
            }
        }
    }

    func cancel() {
        assertOwner(stream.eventLoop.inEventLoop)
        isOver = true
        close()
    }

    private func close() {
        assertOwner(stream.eventLoop.inEventLoop)
        if let opened { admin.closeSnapshot(opened.token) {} }
        opened = nil
    }

    private func sendOn() {
        assertOwner(stream.eventLoop.inEventLoop)
        guard !isOver, let opened else { return }
        guard offset < opened.bytes else {
            isOver = true
            self.opened = nil
            return admin.closeSnapshot(opened.token) { self.stream.finish(.ok) }
        }
        guard stream.isWritable else { return stream.whenWritable { self.sendOn() } }
        admin.readSnapshot(opened.token, offset: offset, count: Self.readBytes) { result in
            self.stream.eventLoop.execute { self.send(result) }
        }
    }

    private func send(_ read: Result<Bytes, StoreError>) {
        assertOwner(stream.eventLoop.inEventLoop)
        guard !isOver, let opened else { return }
        switch read {
        case .success(let bytes) where !bytes.isEmpty:
            for start in stride(from: 0, to: bytes.count, by: Self.pieceBytes) {
                let piece = Bytes(bytes[start...].prefix(Self.pieceBytes))
                offset += UInt64(piece.count)
                var message = ProtobufWriter(reserving: piece.count + 64)
                message.write(2, opened.bytes - offset)
                message.write(3, piece)
                message.write(4, EtcdAPI.etcdVersion)
                // etcd sends no header. Last, it leaves the start of the gateway's lines as etcd's.
                message.write(1, headers.header(revision: opened.revision))
                stream.send(message.bytes)
            }
            sendOn()
        case .success: fail(StoreError(.corrupt, "the snapshot ends early"))
        case .failure(let error): fail(error)
        }
    }

    private func fail(_ error: StoreError) {
        isOver = true
        close()
        stream.finish(GRPCStatus(error))
    }
}
