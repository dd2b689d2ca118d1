import Glibc
import Host
package import PodRuntime

/// A containerd that an earlier agent left running during a restart of the service.
extension Containerd {
    /// Returns when that containerd has ended, if there is one. Its containers keep running.
    package static func endLeftover(_ files: ContainerdFiles) async {
        guard let pid: Int32 = leftover(files) else { return }
        for signal in [SIGTERM, SIGKILL] where isRunning(pid, files) {
            kill(pid, signal)
            for _ in 0..<100 where isRunning(pid, files) {
                try? await Task.sleep(for: .milliseconds(10))
            }
        }
        Files.remove(files.pidFile)
        Files.remove(files.socket)
    }

    /// Its id, if it has the program, configuration and environment that a new one would get.
    func adoptable(program: String) -> Int32? {
        guard let pid: Int32 = Self.leftover(files), Files.exists(files.socket),
            Files.identity("/proc/\(pid)/exe") == Files.identity(program),
            let loaded = try? Files.read(files.loadedConfig),
            loaded == (try? Files.read(files.config)),
            Files.kernelText("/proc/\(pid)/environ")
                == Self.environment().map({ $0 + "\0" }).joined()
        else { return nil }
        return pid
    }

    /// False also if another process has the id by now.
    static func isRunning(_ pid: Int32, _ files: ContainerdFiles) -> Bool {
        Files.kernelText("/proc/\(pid)/cmdline")?.hasSuffix("\0--config\0\(files.config)\0") == true
    }

    private static func leftover(_ files: ContainerdFiles) -> Int32? {
        let text: String = (try? Files.readTextIfPresent(files.pidFile)) ?? ""
        return Int32(text.dropLast()).flatMap { isRunning($0, files) ? $0 : nil }
    }
}
