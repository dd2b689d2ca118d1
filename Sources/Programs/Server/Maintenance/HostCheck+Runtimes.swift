import Basics
import CRI
import Documents
import Host

extension HostCheck {
    /// Points to the runtimes that are installed beside Martlet's own, without calling them.
    static func installedRuntimes() -> [HostCheck] {
        let hint: String = "to check it, add --container-runtime-endpoint unix://"
        var found: [(name: String, advice: String)] = []
        for (name, socket) in [
            ("Docker", "/run/cri-dockerd.sock"), ("CRI-O", "/run/crio/crio.sock"),
        ]
        where Files.exists(socket) {
            found.append((name, hint + socket))
        }
        if Files.exists("/run/docker.sock"), !Files.exists("/run/cri-dockerd.sock") {
            found.append(("Docker", "pods can run in it only through cri-dockerd"))
        }
        return found.map { HostCheck(name: $0.name, problem: $0.advice, isRequired: false) }
    }

    /// What `--runtime cri` needs of the runtime at this socket.
    package static func runtime(at socket: String) async -> [HostCheck] {
        let report: RuntimeReport
        do {
            report = try await RuntimeReport(socketPath: socket)
        } catch {
            return [HostCheck(name: "CRI v1 at \(socket)", problem: "\(error)")]
        }
        let driver: String = report.usesSystemd.map { $0 ? "systemd" : "cgroupfs" } ?? "unknown"
        let guess: String = "the runtime does not tell it; systemd is assumed where that runs"
        let hasPlugins: Bool = ["/opt/cni/bin", "/usr/lib/cni", "/usr/libexec/cni"].contains {
            Files.exists($0 + "/bridge")
        }
        let checks: [HostCheck] = [
            HostCheck(name: "\(report.name) \(report.version)", problem: report.runtimeProblem),
            HostCheck(
                name: "cgroup driver \(driver)", problem: report.usesSystemd == nil ? guess : nil,
                isRequired: false),
            HostCheck(
                name: "CNI plugins",
                problem: hasPlugins ? nil : "install containernetworking-plugins", isRequired: false
            ),
            HostCheck(
                name: "CNI configuration",
                problem: report.networkProblem.map {
                    $0 + "; start Martlet with --write-cni-config /etc/cni/net.d"
                }, isRequired: false),
        ]
        return report.name == "docker" ? checks + docker() : checks
    }

    private static func docker() -> [HostCheck] {
        let path: String = "/etc/docker/daemon.json"
        let settings: JSON = (try? JSON.parse(try Files.read(path))) ?? [:]
        var logs: String?
        if settings["log-driver"] ?? "json-file" != "json-file" {
            logs = "kubectl logs needs the log-driver json-file in \(path)"
        } else if settings.path("log-opts", "max-size") == nil {
            logs = "logs grow without limit; set log-opts max-size in \(path)"
        }
        let restart: String = "restarting dockerd ends all pods; set live-restore in \(path)"
        let open: String =
            "exec and port-forward are served on every address; start cri-dockerd with"
            + " --streaming-bind-addr 127.0.0.1"
        return [
            HostCheck(name: "cri-dockerd streaming", problem: streamsToEveryone ? open : nil),
            HostCheck(name: "Docker logs", problem: logs, isRequired: false),
            HostCheck(
                name: "Docker live-restore",
                problem: settings["live-restore"] == true ? nil : restart, isRequired: false),
        ]
    }

    /// Whether a cri-dockerd runs without a loopback address for its streaming server.
    private static var streamsToEveryone: Bool {
        Files.list("/proc").filter { Int32($0) != nil }.contains { pid in
            guard Files.readText("/proc/\(pid)/comm") == "cri-dockerd\n" else { return false }
            let words: [Substring] = (Files.readText("/proc/\(pid)/cmdline") ?? "")
                .split { $0 == "\0" || $0 == "=" }
            let address: Substring =
                words.drop { $0 != "--streaming-bind-addr" }.dropFirst().first ?? ""
            return !["127.", "::1", "[::1]"].contains { address.hasPrefix($0) }
        }
    }
}
