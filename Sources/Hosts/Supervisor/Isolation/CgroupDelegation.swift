import Glibc
import Host

/// Whether systemd gives an isolated cluster a cgroup tree of its own.
package enum CgroupDelegation: Equatable {
    /// The words that run a command in a new scope.
    case scope([String])
    case unavailable(reason: String)

    /// Tries a scope, and looks at the controllers that it gets.
    ///
    /// - Parameter run: returns a command's output, or throws.
    package init(isRoot: Bool, hasCgroupsV2: Bool, run: ([String]) throws -> String) {
        guard hasCgroupsV2 else {
            self = .unavailable(reason: "this host does not use cgroups v2")
            return
        }
        var words = ["systemd-run", isRoot ? "--system" : "--user", "--scope", "--quiet"]
        words += ["--collect", "--description=Martlet cluster", "--property=Delegate=yes"]
        let controllers: [Substring]
        do {
            // From systemd 254 on, a scope's arguments may have their dollar signs expanded.
            if try run(["systemd-run", "--help"]).contains("--expand-environment") {
                words.append("--expand-environment=no")
            }
            let list =
                #"cat "/sys/fs/cgroup$(sed -n s/^0:://p /proc/self/cgroup)/cgroup.controllers""#
            controllers = try run(words + ["sh", "-c", list]).split(whereSeparator: \.isWhitespace)
        } catch {
            let advice = isRoot ? "" : "; start it from a login session, not through su or sudo"
            self = .unavailable(reason: "systemd delegates no cgroup (\(error))\(advice)")
            return
        }
        let missing = ["cpu", "memory", "pids"].filter { !controllers.contains($0[...]) }
        let folder = "/etc/systemd/system/user@.service.d"
        let advice =
            "; run `sudo mkdir -p \(folder) && printf '[Service]\\nDelegate=cpu memory pids\\n' |"
            + " sudo tee \(folder)/delegate.conf`, and reboot"
        let reason = "systemd does not delegate " + missing.joined(separator: ", ")
        self =
            missing.isEmpty ? .scope(words) : .unavailable(reason: reason + (isRoot ? "" : advice))
    }

    /// Blocking.
    static func ofHost() -> CgroupDelegation {
        CgroupDelegation(
            isRoot: geteuid() == 0, hasCgroupsV2: Files.exists("/sys/fs/cgroup/cgroup.controllers")
        ) { try HostProgram.output($0[0], Array($0.dropFirst()), within: .seconds(20)) }
    }
}
