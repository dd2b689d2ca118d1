import Basics
import CMartlet
import Glibc
import Host
import NIOCore

/// Keeps the folder of CNI plugins for a private containerd, and answers the calls that they pass
/// on. See docs/internals/agent.md. Blocking.
package final class NetworkPluginServer: Sendable {
    /// As in `martlet-shim`.
    private static let messageBytesMax: Int = 4_096
    private static let socketName: String = "agent.sock"

    private let folder: String
    private let plugin: NetworkPlugin
    /// The host's own `portmap`, if it is needed.
    private let portmap: String?
    private let listener: Locked<(descriptor: Int32, thread: OSThread)?> = Locked(nil)

    package init(folder: String, plugin: NetworkPlugin, portmap: String?) {
        (self.folder, self.plugin, self.portmap) = (folder, plugin, portmap)
    }

    /// Whether the programs and the socket are still there.
    package var isIntact: Bool {
        [NetworkPlugin.name, "loopback", Self.socketName].allSatisfy {
            Files.exists("\(folder)/\($0)")
        }
    }

    /// Writes the programs anew, and listens until `stop`.
    package func start() throws {
        stop()
        try install()
        let path: String = "\(folder)/\(Self.socketName)"
        let address = try SocketAddress(unixDomainSocketPath: path)
        let type = Int32(SOCK_SEQPACKET.rawValue | SOCK_CLOEXEC.rawValue)
        Files.remove(path)
        let descriptor: Int32 = socket(AF_UNIX, type, 0)
        guard descriptor >= 0,
            unsafe address.withSockAddr({ unsafe bind(descriptor, $0, socklen_t($1)) }) == 0,
            listen(descriptor, SOMAXCONN) == 0
        else {
            defer { close(descriptor) }
            throw FileError(operation: "listen", path: path, code: errno)
        }
        let thread = OSThread.start("cni") { [plugin] in Self.serve(descriptor, plugin) }
        listener.withLock { $0 = (descriptor, thread) }
    }

    package func stop() {
        guard let (descriptor, thread) = listener.withLock({ $0.take() }) else { return }
        shutdown(descriptor, Int32(SHUT_RDWR))
        thread.join()
        close(descriptor)
    }

    /// Call it once containerd has ended for good.
    package func uninstall() { _ = unsafe martlet_unmount(folder) }

    /// The folder is a tmpfs of its own, because hosts mount /run with `noexec`.
    private func install() throws {
        try Files.makeDirectories(folder)
        if Files.identity(folder)?.first == Files.identity(Files.folder(of: folder))?.first {
            let code: Int32 = unsafe martlet_mount_tmpfs(folder, 64 << 20)
            guard code == 0 else { throw FileError(operation: "mount", path: folder, code: code) }
        }
        Files.setMode(folder, 0o700)
        let program: Bytes = try ShimProgram.read()
        try Files.replace("\(folder)/\(NetworkPlugin.name)", with: program, mode: 0o700)
        for case (let name, let target?) in [
            ("loopback", NetworkPlugin.name), ("portmap", portmap),
        ]
        where Files.linkTarget("\(folder)/\(name)") != target {
            Files.remove("\(folder)/\(name)")
            try Files.symbolicLink("\(folder)/\(name)", to: target)
        }
    }

    /// Takes the calls in order. containerd may give up on an addition and ask for the removal,
    /// which must not overtake it. Removals wait for the kernel, so they then run side by side.
    private static func serve(_ listener: Int32, _ plugin: NetworkPlugin) {
        while true {
            let caller: Int32 = accept(listener, nil, nil)
            guard caller >= 0 else {
                // That is the answer after `stop`. Otherwise the process lacks descriptors.
                if errno == EINVAL { return }
                usleep(10_000)
                continue
            }
            _ = fcntl(caller, F_SETFD, FD_CLOEXEC)
            do {
                let call = try NetworkPlugin.Call(receive(from: caller))
                guard call.isRemoval else {
                    finish(caller, plugin.answer(call))
                    continue
                }
                Task {
                    do { finish(caller, try await onThread { plugin.answer(call) }) } catch {
                        finish(caller, NetworkPlugin.refusal(error))
                    }
                }
            } catch {
                finish(caller, NetworkPlugin.refusal(error))
            }
        }
    }

    /// Empty if the caller has ended, or is silent for too long.
    private static func receive(from caller: Int32) -> Bytes {
        var limit = timeval(tv_sec: 10, tv_usec: 0)
        unsafe setsockopt(
            caller, SOL_SOCKET, SO_RCVTIMEO, &limit, socklen_t(MemoryLayout<timeval>.size))
        var buffer = Bytes(repeating: 0, count: messageBytesMax)
        var count: Int
        repeat {
            count = unsafe recv(caller, &buffer, messageBytesMax, 0)
        } while count < 0 && errno == EINTR
        return Bytes(buffer.prefix(max(0, count)))
    }

    private static func finish(_ caller: Int32, _ answer: Bytes) {
        _ = unsafe send(caller, answer, answer.count, Int32(MSG_NOSIGNAL))
        close(caller)
    }
}
