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
        let isDocker: Bool = report.name == "docker"
        let checks: [HostCheck] = [
            HostCheck(name: "\(report.name) \(report.version)", problem: report.runtimeProblem),
            HostCheck(
                name: "cgroup driver \(driver)", problem: report.usesSystemd == nil ? guess : nil,
                isRequired: false),
            HostCheck(name: "CNI plugins", problem: pluginProblem(isDocker), isRequired: false),
            HostCheck(
                name: "CNI configuration",
                problem: report.networkProblem.map {
                    $0 + "; start Martlet with --write-cni-config /etc/cni/net.d"
                }, isRequired: false),
        ]
        return isDocker ? checks + docker() : checks
    }

    private static func pluginProblem(_ isDocker: Bool) -> String? {
        func hasPlugins(_ folder: some StringProtocol) -> Bool { Files.exists("\(folder)/bridge") }
        let given: [Substring] = isDocker ? dockerFlag("--cni-bin-dir") : []
        if given.contains(where: { $0.split(separator: ",").contains(where: hasPlugins) }) {
            return nil
        }
        let usual: [String] = ["/opt/cni/bin", "/usr/lib/cni", "/usr/libexec/cni"]
        guard let folder = usual.first(where: hasPlugins) else {
            return "install containernetworking-plugins"
        }
        let isFound: Bool = given.isEmpty || (given.contains("") && folder == usual[0])
        return isFound ? nil : "start cri-dockerd with --cni-bin-dir \(folder)"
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
        let streamsToEveryone: Bool = dockerFlag("--streaming-bind-addr").contains { address in
            !["127.", "::1", "[::1]"].contains { address.hasPrefix($0) }
        }
        let socat: String = "cri-dockerd needs it for kubectl port-forward; install socat"
        return [
            HostCheck(name: "cri-dockerd streaming", problem: streamsToEveryone ? open : nil),
            HostCheck(
                name: "socat", problem: HostProgram.find("socat") == nil ? socat : nil,
                isRequired: false),
            HostCheck(name: "Docker logs", problem: logs, isRequired: false),
            HostCheck(
                name: "Docker live-restore",
                problem: settings["live-restore"] == true ? nil : restart, isRequired: false),
        ]
    }

    /// A flag's value for each cri-dockerd that runs; empty where the flag is not given.
    private static func dockerFlag(_ flag: String) -> [Substring] {
        Files.kernelEntries("/proc").filter { Int32($0) != nil }.compactMap { pid in
            guard Files.kernelText("/proc/\(pid)/comm") == "cri-dockerd\n" else { return nil }
            let words: [Substring] = (Files.kernelText("/proc/\(pid)/cmdline") ?? "")
                .split { $0 == "\0" || $0 == "=" }
            return words.drop { $0 != flag }.dropFirst().first ?? ""
        }
    }
}
