import ArgumentParser
import Documents
import Host
import HostFiles
import PodRuntime

/// The values that the shell offers after a flag.
public enum ShellCompletion {
    static var runtimes: CompletionKind { .list(RuntimeSettings.Kind.allCases.map(\.rawValue)) }

    /// The names of this user's clusters.
    static var clusters: CompletionKind {
        .custom { (_: [String], _: Int, _: String) -> [String] in
            ((try? NamedCluster.all()) ?? []).map(\.name)
        }
    }

    /// Those of the cluster that the line so far selects. None if it does not answer in time.
    static var namespaces: CompletionKind {
        .custom { (words: [String], _: Int, _: String) -> [String] in
            let flags: [String] = connectionFlags(in: words, home: Kubeconfig.variable("HOME"))
            let names: [String]? = try? blockOn {
                try await abandonable(after: .seconds(3)) { try await listNamespaces(flags) }
            }
            return names ?? []
        }
    }

    /// If a completion script has started this process, prints the values and ends the process.
    /// The parser waits for them synchronously, so it runs on a thread of its own.
    public static func answerIfAsked() async {
        let arguments: [String] = Array(CommandLine.arguments.dropFirst())
        guard arguments.first == "---completion" else { return }
        do { try await onThread { _ = try Martlet.parseAsRoot(arguments) } } catch {
            Martlet.exit(withError: error)
        }
    }

    /// The flags of an unfinished command line that select a cluster, each as `--NAME=VALUE`.
    /// The shell has not expanded `~`, and bash makes three words of a flag with `=`.
    package static func connectionFlags(in words: [String], home: String?) -> [String] {
        let parts: [String] = words.filter { $0 != "=" }.flatMap { word in
            word.hasPrefix("--")
                ? word.split(separator: "=", maxSplits: 1).map(String.init) : [word]
        }
        return zip(parts, parts.dropFirst()).compactMap { flag, value in
            guard ["--name", "--kubeconfig", "--context", "--token", "--data-dir"].contains(flag)
            else { return nil }
            let text: String = value.hasPrefix("~/") ? (home ?? "~") + value.dropFirst() : value
            return "\(flag)=\(text)"
        }
    }

    private static func listNamespaces(_ flags: [String]) async throws -> [String] {
        let connection = try await APIConnection(APIConnectionOptions.parse(flags))
        let list: JSON = try await connection.call("GET", "/api/v1/namespaces")
        // A completion script may expand the words, so only valid names reach it.
        return (list["items"]?.elements ?? [])
            .compactMap { $0.path("metadata", "name")?.stringValue }
            .filter { $0.wholeMatch(of: /[a-z0-9-]+/) != nil }
    }
}
