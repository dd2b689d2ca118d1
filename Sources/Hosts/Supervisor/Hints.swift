import Basics
import Glibc
import Host

/// Words the commands that Martlet suggests, so that they reach the same cluster when its caller
/// pastes them. They name the cluster unless the caller's context or folder implies it.
package struct Hints: Sendable {
    /// Where a command looks for its cluster if no flag names one.
    package enum Search: Sendable {
        /// In kubectl's files.
        case kubectl
        /// In those, and then in `.martlet/kubeconfig`.
        case context
        /// Only in `.martlet`.
        case folder
        /// In `.martlet`, the joined host's directory, or both, and then by the current context.
        case local, joined, localOrJoined
    }

    /// The commands that reach a cluster through a kubeconfig.
    package static let apiCommands: Set<Substring> = [
        "history", "changes", "diff", "undo", "apply", "plan", "fork", "dashboard", "why",
    ]
    /// Those that take a data directory.
    private static let directoryCommands: [Substring: Search] = [
        "start": .folder, "store": .local, "image": .local, "token": .joined, "node": .joined,
        "reset": .joined, "stop": .localOrJoined, "status": .localOrJoined, "logs": .localOrJoined,
        "kubeconfig": .localOrJoined, "support-bundle": .localOrJoined, "config": .localOrJoined,
        "backup": .localOrJoined, "volume": .localOrJoined, "certificate": .localOrJoined,
    ]
    /// Those that refuse to follow the current context.
    private static let deletingCommands: [[Substring]] = [
        ["reset"], ["node", "remove"], ["image", "remove"], ["backup", "restore"],
        ["volume", "purge"], ["store", "del"],
        ["store", "compact"], ["store", "recover"], ["store", "member", "remove"],
        ["store", "member", "set"], ["store", "member", "replace"],
    ]
    /// Those that only read, of `martlet` and of kubectl.
    private static let readingCommands: [[Substring]] = [
        ["history"], ["changes"], ["diff"], ["plan"], ["why"], ["dashboard"], ["status"], ["logs"],
        ["support-bundle"], ["store", "status"], ["store", "get"], ["store", "member", "list"],
        ["config", "get"], ["config", "show"], ["config", "history"], ["image", "list"],
        ["token", "list"], ["backup", "list"], ["volume", "list"], ["certificate", "list"],
        ["get"], ["describe"], ["explain"], ["events"], ["top"],
    ]

    private static let shared: Locked<Hints?> = Locked(nil)

    /// For this process's caller, and for its cluster once that is chosen.
    package static var current: Hints {
        get { shared.withLock { $0 } ?? ofCaller() }
        set { shared.withLock { $0 = newValue } }
    }

    private let program: String
    private let kubectlProgram: String
    private let usesSudo: Bool
    /// The cluster's data directory.
    package var directory: String?
    /// Whether the caller needs sudo to read that, although this command ran without it.
    package var isDirectoryHidden: Bool = false
    /// Whether it is the joined host's, and most commands find it without a flag.
    package var isHostDefault: Bool = false
    package var name: String?
    /// The flags that choose the cluster among the caller's kubeconfigs.
    package var connection: [String]?
    /// Whether such a search would find the cluster.
    package var isImplied: @Sendable (Search) -> Bool = { _ in false }
    /// Whether the caller has set `KUBECONFIG`. It may have been set for this one command, so
    /// only a command that reads may rely on it.
    package var hasKubeconfigVariable: Bool = false

    /// The programs are words of the shell.
    package init(program: String = "martlet", kubectl: String = "kubectl", usesSudo: Bool) {
        (self.program, kubectlProgram, self.usesSudo) = (program, kubectl, usesSudo)
    }

    /// The user who ran this process with sudo, unless that is root.
    package static var sudoCaller: UInt32? {
        let uid = unsafe getenv("SUDO_UID").flatMap { UInt32(unsafe String(cString: $0)) }
        return geteuid() == 0 && uid != 0 ? uid : nil
    }

    /// A whole command line for these arguments of `martlet`, which are words of the shell.
    /// One that can delete data has the cluster's flags even where they are implied.
    package func martlet(_ arguments: String) -> String {
        let words: [Substring] = arguments.split(separator: " ")
        let command: Substring = words.first ?? ""
        if command == "help" || words.last == "--help" { return "\(program) \(arguments)" }
        let isAPI: Bool = Self.apiCommands.contains(command)
        let needsSudo: Bool = usesSudo || isDirectoryHidden && !(isAPI && connection != nil)
        let flags: [String] = clusterFlags(for: words).map(Self.quoted)
        var line: [String] = [arguments] + flags
        // As an operand, these two names would be taken for the value of a switch.
        if Self.takesName(command), flags.first == "--name", name != "true", name != "false" {
            line = ["\(command) \(flags[1])\(arguments.dropFirst(command.count))"]
        }
        return ((needsSudo ? ["sudo", program] : [program]) + line).joined(separator: " ")
    }

    private static func takesName(_ command: Substring) -> Bool {
        command == "start" || command == "stop"
    }

    private func clusterFlags(for words: [Substring]) -> [String] {
        let choosers: Set<Substring> = ["--name", "--data-dir", "--kubeconfig", "--context"]
        guard let command: Substring = words.first, choosers.isDisjoint(with: words) else {
            return []
        }
        if Self.takesName(command), words.dropFirst().first?.hasPrefix("-") == false { return [] }
        let named: [String]? = name.map { ["--name", $0] }
        let search: Search
        let flags: [String]?
        if Self.apiCommands.contains(command) {
            search = .context
            flags = connection ?? named ?? directory.map { ["--kubeconfig", $0 + "/kubeconfig"] }
        } else if let known: Search = Self.directoryCommands[command] {
            if isHostDefault, known == .joined || known == .localOrJoined { return [] }
            search = known
            flags = named ?? directory.map { ["--data-dir", $0] }
        } else {
            return []
        }
        let deletes: Bool =
            words.contains("--prune") || Self.deletingCommands.contains { words.starts(with: $0) }
        // With sudo, the command would search in root's files.
        let changesUser: Bool = isDirectoryHidden && (search != .context || connection == nil)
        return deletes || changesUser || !mayOmitFlags(words, search) ? flags ?? [] : []
    }

    private func mayOmitFlags(_ words: [Substring], _ search: Search) -> Bool {
        let reads: Bool = Self.readingCommands.contains { words.starts(with: $0) }
        return (reads || !hasKubeconfigVariable || search == .folder) && isImplied(search)
    }

    /// As `martlet(_:)`, for the cluster in another data directory.
    package func martlet(_ arguments: String, in directory: String) -> String {
        martlet("\(arguments) --data-dir \(Self.quoted(directory))")
    }

    /// A whole command line for these arguments of kubectl.
    package func kubectl(_ arguments: String) -> String {
        let start: String = usesSudo ? "sudo " + kubectlProgram : "kubectl"
        if mayOmitFlags(arguments.split(separator: " "), .kubectl) {
            return "\(start) \(arguments)"
        }
        let own = directory.map { $0 + "/kubeconfig" }
        if let own, connection == nil, !usesSudo {
            return "KUBECONFIG=\(Self.quoted(own)) kubectl \(arguments)"
        }
        let flags = connection ?? own.map { ["--kubeconfig", $0] } ?? []
        return ([start] + flags.map(Self.quoted) + [arguments]).joined(separator: " ")
    }

    /// Completes the commands that a message of Martlet's has between backquotes. `martlet up`,
    /// `server` and `agent` stay: they name a kind of cluster, or are meant for another host.
    package func completed(in message: String) -> String {
        var parts = message.split(separator: "`", omittingEmptySubsequences: false).map(String.init)
        for index in stride(from: 1, to: parts.count - 1, by: 2) {
            let words = parts[index].split(separator: " ")
            guard words.count > 1, !parts[index - 1].hasSuffix("another ") else { continue }
            let arguments = String(parts[index].drop { $0 != " " }.dropFirst())
            if words[0] == "kubectl" {
                parts[index] = kubectl(arguments)
            } else if words[0] == "martlet", !["up", "server", "agent"].contains(words[1]) {
                parts[index] = martlet(arguments)
            } else if words[0] == "systemctl", usesSudo {
                parts[index] = "sudo " + parts[index]
            }
        }
        return parts.joined(separator: "`")
    }

    /// One word of the shell that stands for this text.
    package static func quoted(_ text: String) -> String {
        let isPlain = text.allSatisfy { $0.isLetter || $0.isNumber || "/._-:@=,+".contains($0) }
        return isPlain && !text.isEmpty ? text : "'" + text.replacing("'", with: "'\\''") + "'"
    }

    private static func ofCaller() -> Hints {
        let own = (try? executablePath()) ?? "martlet"
        let isInPath = HostProgram.find("martlet").flatMap(Files.identity) == Files.identity(own)
        // sudo has a PATH of its own, so the caller's shell may have to find kubectl.
        return Hints(
            program: isInPath ? "martlet" : quoted(own),
            kubectl: HostProgram.find("kubectl") == nil ? "\"$(command -v kubectl)\"" : "kubectl",
            usesSudo: sudoCaller != nil)
    }
}
