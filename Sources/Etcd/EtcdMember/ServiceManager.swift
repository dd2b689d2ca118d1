import Glibc
import Host
import Logging
import Processes

/// systemd's readiness protocol, on which etcd's units rely with `Type=notify`.
struct ServiceManager: Sendable {
    /// A path, or an abstract name behind `@`.
    private let socketName: String

    /// Nil if no service manager waits for this process.
    init?(environment: [String: String]) {
        guard let name = environment["NOTIFY_SOCKET"], !name.isEmpty else { return nil }
        socketName = name
    }

    /// A failure is only logged, because the member serves all the same.
    func reportReady() {
        guard let problem = send("READY=1") else { return }
        Logger.process.warning("NOTIFY_SOCKET \(socketName) is not told of the start: \(problem)")
    }

    /// Returns the reason of a failure.
    private func send(_ message: String) -> String? {
        var name: [UInt8] = Array(socketName.utf8)
        if socketName.hasPrefix("@") { name[0] = 0 }
        var address: sockaddr_un = sockaddr_un()
        guard name.count < MemoryLayout.size(ofValue: address.sun_path) else {
            return "its name is too long"
        }
        address.sun_family = sa_family_t(AF_UNIX)
        unsafe withUnsafeMutableBytes(of: &address.sun_path) { unsafe $0.copyBytes(from: name) }
        let length = socklen_t(MemoryLayout<sa_family_t>.size + name.count)
        let type = Int32(SOCK_DGRAM.rawValue | SOCK_CLOEXEC.rawValue | SOCK_NONBLOCK.rawValue)
        let descriptor: Int32 = socket(AF_UNIX, type, 0)
        guard descriptor >= 0 else { return errnoText(errno) }
        defer { close(descriptor) }
        let sent: Int = unsafe withUnsafePointer(to: &address) { pointer in
            unsafe pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                unsafe sendto(descriptor, message, message.utf8.count, 0, $0, length)
            }
        }
        return sent < 0 ? errnoText(errno) : nil
    }
}
