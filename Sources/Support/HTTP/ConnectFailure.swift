import Glibc
import NIOCore
import NIOPosix

/// Why a connection did not come about, in the words of Go's clients.
public enum ConnectFailure {
    public static func text(_ error: any Error) -> String {
        if let error = error as? NIOConnectionError, let single = error.connectionErrors.first {
            return text(single.error)
        }
        if let error = error as? IOError {
            let reason = unsafe String(cString: strerror(error.errnoCode))
            return "connect: " + reason.lowercased()
        }
        if case ChannelError.connectTimeout = error { return "i/o timeout" }
        return "\(error)"
    }

    /// Whether the other machine has answered that nothing listens on the port.
    static func isRefusal(_ error: any Error) -> Bool {
        let cause: any Error =
            (error as? NIOConnectionError)?.connectionErrors.first?.error ?? error
        return (cause as? IOError)?.errnoCode == ECONNREFUSED
    }
}
