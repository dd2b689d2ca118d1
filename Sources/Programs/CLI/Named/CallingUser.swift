import Glibc
import Host

/// The person at the terminal, who under sudo is not the user of this process.
enum CallingUser {
    static var isBehindSudo: Bool { sudoCaller != nil }

    /// The user who ran this process with sudo, unless that is root.
    private static var sudoCaller: uid_t? {
        let uid: uid_t? = Kubeconfig.variable("SUDO_UID").flatMap { uid_t($0) }
        return geteuid() == 0 && uid != 0 ? uid : nil
    }

    static func home(of uid: uid_t) -> String? {
        guard let entry = unsafe getpwuid(uid)?.pointee else { return nil }
        return unsafe String(cString: entry.pw_dir)
    }

    static func home() throws(HostError) -> String {
        if let uid: uid_t = sudoCaller {
            guard let home: String = home(of: uid) else { throw unknown(uid) }
            return home
        }
        guard let home: String = Kubeconfig.variable("HOME") else {
            throw HostError("neither KUBECONFIG nor HOME is set")
        }
        return home
    }

    /// Gives up what sudo gave, for good, so that files are read and written as the user's own.
    static func become() throws(HostError) {
        guard let uid: uid_t = sudoCaller else { return }
        guard let entry = unsafe getpwuid(uid)?.pointee else { throw unknown(uid) }
        guard unsafe initgroups(entry.pw_name, entry.pw_gid) == 0,
            unsafe setgid(entry.pw_gid) == 0, setuid(uid) == 0
        else { throw Files.failure("cannot become", "user \(uid)") }
    }

    private static func unknown(_ uid: uid_t) -> HostError {
        HostError("SUDO_UID \(uid) is no user of this host")
    }
}
