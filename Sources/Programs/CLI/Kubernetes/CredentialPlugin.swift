import Documents
import Glibc
import Host

/// The `exec` entry of a kubeconfig's user: a program that prints credentials.
struct CredentialPlugin {
    /// Leaves a person the time to sign in.
    private static let deadline: Duration = .seconds(3_600)

    let json: JSON
    /// A command with a slash is relative to this folder.
    let folder: String

    /// Returns the status of the ExecCredential that it prints. On a terminal it may prompt.
    func run(for cluster: JSON, authority: String?) async throws -> JSON {
        let command: String = json["command"]?.stringValue ?? ""
        let isRelative: Bool = command.contains("/") && !command.hasPrefix("/")
        let hasTerminal: Bool = isatty(STDIN_FILENO) == 1 && isatty(STDERR_FILENO) == 1
        let mode: String? = json["interactiveMode"]?.stringValue
        guard hasTerminal || mode != "Always" else {
            throw HostError("credential plugin \(command) needs a terminal")
        }
        let isInteractive: Bool = hasTerminal && mode != "Never"
        var spec: JSON = ["interactive": .bool(isInteractive)]
        if json["provideClusterInfo"] == true { spec["cluster"] = Self.info(cluster, authority) }
        var request: JSON = ["kind": "ExecCredential", "spec": spec]
        request["apiVersion"] = json["apiVersion"]
        var words: [String] = ["env", "KUBERNETES_EXEC_INFO=\(request)"]
        for item in json["env"]?.elements ?? [] {
            words.append("\(item["name"]?.stringValue ?? "")=\(item["value"]?.stringValue ?? "")")
        }
        words.append(isRelative ? folder + "/" + command : command)
        words += (json["args"]?.elements ?? []).compactMap(\.stringValue)
        let script: String =
            "exec \"$@\"" + (isInteractive ? " </proc/$PPID/fd/0" : "")
            + (hasTerminal ? " 2>/proc/$PPID/fd/2" : "")
        let result: HostProgram.Result = try await HostProgram.run(
            "sh", ["-c", script, "sh"] + words, within: Self.deadline)
        guard result.status == 0, let status = (try? JSON.parse(result.output))?["status"] else {
            let hint: String? = result.status == 127 ? json["installHint"]?.stringValue : nil
            let cause: String =
                result.status == 0 ? "it printed no ExecCredential" : "exit code \(result.status)"
            throw HostError(
                "credential plugin \(command) failed: "
                    + (result.errorText.isEmpty ? cause : result.errorText)
                    + (hint.map { "\n" + $0 } ?? ""))
        }
        return status
    }

    private static func info(_ cluster: JSON, _ authority: String?) -> JSON {
        var info: JSON = [:]
        for key in ["server", "tls-server-name", "insecure-skip-tls-verify", "proxy-url"] {
            info[key] = cluster[key]
        }
        info["certificate-authority-data"] = authority.map { .string(Base64.encode($0.utf8)) }
        let own: JSON? = cluster["extensions"]?.elements.first {
            $0["name"] == "client.authentication.k8s.io/exec"
        }
        info["config"] = own?["extension"]
        return info
    }
}
