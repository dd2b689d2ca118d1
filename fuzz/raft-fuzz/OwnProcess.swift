import Glibc

/// This program, started again.
struct OwnProcess {
    let id: pid_t

    /// Returns nil if the system refuses.
    init?(arguments: [String], output: Int32 = STDOUT_FILENO) {
        var actions = unsafe posix_spawn_file_actions_t()
        unsafe posix_spawn_file_actions_init(&actions)
        defer { unsafe posix_spawn_file_actions_destroy(&actions) }
        unsafe posix_spawn_file_actions_adddup2(&actions, output, STDOUT_FILENO)
        let words: [String] = ["raft-fuzz"] + arguments
        var vector: [UnsafeMutablePointer<CChar>?] = unsafe words.map { unsafe strdup($0) }
        unsafe vector.append(nil)
        defer { unsafe vector.forEach { unsafe free($0) } }
        var id: pid_t = 0
        errno = unsafe posix_spawn(&id, "/proc/self/exe", &actions, nil, vector, environ)
        guard errno == 0 else { return nil }
        self.id = id
    }

    /// Waits for the end. If a signal ended the process, the code is 127.
    func wait() -> (code: Int32, signal: Int32) {
        var status: Int32 = 0
        while unsafe waitpid(id, &status, 0) < 0, errno == EINTR {}
        return (status & 0x7f == 0 ? status >> 8 & 0xff : ExitCode.crash.rawValue, status & 0x7f)
    }
}
