import Basics
import Documents
import Glibc
import Host
import HostFiles
import Supervisor

/// Says what to type in the place of a command or a flag of kind.
enum KindHints {
    private static let commands: [[String]: String] = [
        ["create", "cluster"]: "`martlet start NAME`, with --kind-config FILE for its --config",
        ["delete", "cluster"]: "`martlet delete NAME`",
        ["delete", "clusters"]: "`martlet delete NAME` for each of `martlet list`",
        ["get", "clusters"]: "`martlet list`",
        ["get", "nodes"]: "`kubectl get nodes`",
        ["get", "kubeconfig"]: "`martlet kubeconfig`",
        ["export", "kubeconfig"]: "`martlet kubeconfig --merge`",
        ["export", "logs"]: "`martlet support-bundle FILE`, or `martlet logs` to read them",
        ["load", "docker-image"]: "`martlet image import --from docker IMAGE`",
        ["load", "image-archive"]: "`martlet image import FILE`",
        ["build", "node-image"]: "`martlet start NAME`, whose nodes need no image",
        ["completion"]: "`martlet --generate-completion-script SHELL`",
    ]

    /// By command, then by flag.
    private static let flags: [String: [String: String]] = [
        "start": [
            "--image":
                "leave it out, because the nodes run Kubernetes \(MartletVersion.kubernetes)",
            "--wait": "leave it out, because the start returns when the cluster is ready",
            "--retain": "leave it out; `martlet logs supervisor` shows the log of a start",
            "--kubeconfig": "set KUBECONFIG to the file that should get a named cluster's context",
            "-n": "use --name",
        ],
        "delete": [
            "--kubeconfig": "leave it out, because the cluster knows which files have its context",
            "-n": "use --name",
        ],
        "kubeconfig": ["--internal": "pods use their service accounts", "-n": "use --name"],
        "image": [
            "--nodes": "leave it out, because every node gets the image", "-n": "use --name",
        ],
    ]

    /// An error message, or nil for arguments that are not kind's or that Martlet accepts.
    static func message(for arguments: [String]) -> String? {
        guard let first: String = arguments.first else { return nil }
        if let (words, advice) = commands.first(where: { arguments.starts(with: $0.key) }) {
            if first == "delete", NamedCluster.exists(words[1]) { return nil }
            let lead: String = first == "delete" ? "there is no cluster named \(words[1]); " : ""
            return "\(lead)for kind's \"\(words.joined(separator: " "))\", use \(advice)"
        }
        for (index, word) in arguments.prefix(while: { $0 != "--" }).enumerated() {
            let flag = String(word.prefix { $0 != "=" })
            if let advice: String = flags[first]?[flag] {
                return "\(flag) is a flag of kind; \(advice)"
            }
            guard flag == "--config", first == "start" || first == "up" else { continue }
            let path: String? =
                word == flag
                ? arguments.dropFirst(index + 1).first : String(word.dropFirst(flag.count + 1))
            if let path, isKindFile(path) {
                return "--config takes a file of Martlet's flags; for one of kind, use"
                    + " `martlet start --kind-config \(shellQuoted(path))`"
            }
        }
        return nil
    }

    /// A pipe is left unread, and the command itself reports a file that cannot be read.
    private static func isKindFile(_ path: String) -> Bool {
        var status = stat()
        guard unsafe stat(path, &status) == 0 else { return path == "-" }
        guard status.st_mode & S_IFMT == S_IFREG,
            let json: JSON = try? ConfigDocument.parse(Files.load(path))
        else { return false }
        return json["apiVersion"]?.stringValue?.hasPrefix("kind.") == true
    }
}
