import Glibc
import Host

/// What a host offers to a user's namespaces, and the commands that supply the rest.
package struct IsolationNeeds {
    /// By the names of Debian and Ubuntu.
    private static let packages: KeyValuePairs<String, String> = [
        "rootlesskit": "rootlesskit", "slirp4netns": "slirp4netns", "newuidmap": "uidmap",
        "containerd": "containerd containernetworking-plugins", "runc": "runc", "ip": "iproute2",
        "nft": "nftables", "iptables": "iptables",
    ]
    /// Images use ids up to 65535.
    private static let idCount: UInt64 = 65_536

    /// Nil for root, who needs no subordinate ids and whom no setting but a limit stops.
    package var user: (name: String, id: UInt32)?
    package var hasProgram: (String) -> Bool = { HostProgram.find($0) != nil }
    package var read: (String) -> String? = Files.kernelText
    package var canOpenTunnel: Bool = unsafe access("/dev/net/tun", R_OK | W_OK) == 0
    package var appArmorProfiles: [String] = Files.kernelEntries("/etc/apparmor.d")

    /// For the user of this process.
    package init() {
        let id = geteuid()
        guard id != 0 else { return }
        user = (
            unsafe getpwuid(id).map { unsafe String(cString: $0.pointee.pw_name) } ?? "\(id)", id
        )
    }

    /// Each need, and for one that is not met the cause and a command. Blocking.
    package func examine() -> [(name: String, problem: String?)] {
        let tunnel =
            "cannot open /dev/net/tun; run `\(sudo)modprobe tun; \(sudo)chmod 666 /dev/net/tun`"
        return [
            ("programs for isolation", missingPrograms), ("user namespaces", prohibition),
            ("subordinate ids", missingIDs), ("/dev/net/tun", canOpenTunnel ? nil : tunnel),
        ]
    }

    private var sudo: String { user == nil ? "" : "sudo " }

    private var missingPrograms: String? {
        let missing = Self.packages.filter { !hasProgram($0.key) }
        guard !missing.isEmpty else { return nil }
        return "cannot find \(missing.map(\.key).joined(separator: ", ")); on Debian or Ubuntu, run"
            + " `\(sudo)apt-get install \(missing.map(\.value).joined(separator: " "))`"
    }

    private var prohibition: String? {
        var settings = [(name: "user.max_user_namespaces", bad: "0", good: "15000")]
        if user != nil {
            settings.append(("kernel.unprivileged_userns_clone", "0", "1"))
            // Ubuntu has a profile that exempts its package's program.
            if !appArmorProfiles.contains(where: { $0.hasSuffix("rootlesskit") }) {
                settings.append(("kernel.apparmor_restrict_unprivileged_userns", "1", "0"))
            }
        }
        let changes = settings.filter {
            read("/proc/sys/" + $0.name.replacing(".", with: "/")) == $0.bad + "\n"
        }.map { "\($0.name)=\($0.good)" }
        guard !changes.isEmpty else { return nil }
        return "this host forbids user namespaces; run"
            + " `\(sudo)sysctl -w \(changes.joined(separator: " "))`"
    }

    private var missingIDs: String? {
        // Where a directory service has the ranges, RootlessKit asks it.
        guard let user, read("/etc/nsswitch.conf")?.contains(/(?m)^subid:\s*[^f\s]/) != true else {
            return nil
        }
        var options: [String] = []
        for kind in ["subuid", "subgid"] {
            var (owned, free): (UInt64, UInt64) = (0, 100_000)
            for line in read("/etc/" + kind)?.split(separator: "\n") ?? [] {
                let fields = line.split(separator: ":")
                guard fields.count == 3, let first = UInt32(fields[1]),
                    let count = UInt32(fields[2])
                else { continue }
                free = max(free, UInt64(first) + UInt64(count))
                if fields[0] == user.name || UInt32(fields[0]) == user.id { owned += UInt64(count) }
            }
            // The user's own id is the first.
            guard owned + 1 < Self.idCount else { continue }
            options.append("--add-\(kind)s \(free)-\(free + Self.idCount - 1)")
        }
        guard !options.isEmpty else { return nil }
        return "\(user.name) lacks \(Self.idCount) subordinate ids; run"
            + " `sudo usermod \(options.joined(separator: " ")) \(user.name)`"
    }
}
