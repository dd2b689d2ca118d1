import Glibc
import NIOCore

/// A TCP port on which two network processes listen during a restart.
///
/// The kernel spreads connections over both, and closing a listener cuts those that it has not
/// finished accepting. So the earlier listener must run dry before it closes.
enum SharedPort {
    /// The kernel's `sock_filter`, here `BPF_RET | BPF_K`. The result is an index among the
    /// listeners, in the order of their start. The kernel ignores it while there is only one.
    private struct ChooseSecond {
        let code: UInt16 = 0x06
        let jumps: UInt16 = 0
        let result: UInt32 = 1
    }

    /// The kernel's `sock_fprog`.
    private struct Program {
        let count: UInt16 = 1
        let address: UInt
    }

    /// Sends all new connections to the later of two listeners on this one's port.
    static func preferLater(_ listener: any Channel) async throws {
        guard let socket = listener as? any SocketOptionProvider else {
            throw ChannelError.operationUnsupported
        }
        let instruction = UnsafeMutablePointer<ChooseSecond>.allocate(capacity: 1)
        defer { unsafe instruction.deallocate() }
        unsafe instruction.initialize(to: ChooseSecond())
        try await socket.unsafeSetSocketOption(
            level: .socket, name: .init(rawValue: SO_ATTACH_REUSEPORT_CBPF),
            value: Program(address: UInt(bitPattern: instruction))
        ).get()
    }
}
