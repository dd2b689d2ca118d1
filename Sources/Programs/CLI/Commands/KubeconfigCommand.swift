import ArgumentParser
import Basics
import Documents
import Glibc
import Host
import Settings
import Supervisor

/// `martlet kubeconfig`
struct KubeconfigCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "kubeconfig", abstract: "Print the administrator's kubeconfig, or merge it.",
        discussion: """
            --merge adds a context to the first file in KUBECONFIG, or to ~/.kube/config, and \
            makes it the current one. Under sudo that is the file of the user who called sudo. \
            The certificate in it lasts a year, or until the CAs are rotated.
            """)

    @OptionGroup var place: AnyDirectoryFlags

    @Flag(help: "Add a context to your kubeconfig instead of printing.")
    var merge: Bool = false

    @Option(help: "With --merge: the name of the context, which replaces one of that name.")
    var name: String = "martlet"

    func validate() throws {
        guard !name.isEmpty, merge || name == "martlet" else {
            throw ValidationError("--name needs a value and --merge")
        }
    }

    func run() async throws {
        try await reportingErrors {
            let directory: DataDirectory = place.directory
            let isStoreOnly: Bool = try directory.readLayout().isStoreOnly
            guard !isStoreOnly, Files.exists(directory.kubeconfigPath) else {
                throw CommandError("\(directory.path) has no kubeconfig: it runs no API server")
            }
            let own: Bytes = try Files.load(directory.kubeconfigPath)
            guard merge else { return print(String(decoding: own, as: UTF8.self), terminator: "") }
            let source: String? = Files.resolved(directory.kubeconfigPath)
            let listed: [String] = (Kubeconfig.variable("KUBECONFIG") ?? "").split(separator: ":")
                .map(String.init).filter { (Files.resolved($0) ?? $0) != source }
            let home: String = try Self.becomeCallingUser()
            let path: String = listed.first ?? home + "/.kube/config"
            try add(try YAML.parse(own), to: Files.resolved(path) ?? path)
            say("\(path) has the context \(name), and it is the current one")
        }
    }

    /// Gives up what sudo gave, so that the file is the user's own. Returns the home directory.
    private static func becomeCallingUser() throws(CommandError) -> String {
        guard geteuid() == 0, let uid = Kubeconfig.variable("SUDO_UID").flatMap({ uid_t($0) }),
            uid != 0
        else {
            guard let home = Kubeconfig.variable("HOME") else {
                throw CommandError("neither KUBECONFIG nor HOME is set")
            }
            return home
        }
        guard let entry = unsafe getpwuid(uid)?.pointee else {
            throw CommandError("SUDO_UID \(uid) is no user of this host")
        }
        let home = unsafe String(cString: entry.pw_dir)
        guard unsafe initgroups(entry.pw_name, entry.pw_gid) == 0,
            unsafe setgid(entry.pw_gid) == 0, setuid(uid) == 0
        else { throw Files.failure("cannot become", "user \(uid)") }
        return home
    }

    private func add(_ own: JSON, to path: String) throws {
        var config: JSON = .null
        if Files.exists(path) {
            let bytes: Bytes = try Files.loadUTF8(path)
            do { config = try YAML.parse(bytes) } catch {
                throw CommandError("\(path) is left as it is: \(error)")
            }
        }
        if config.isNull { config = ["apiVersion": "v1", "kind": "Config"] }
        let context: JSON = ["cluster": .string(name), "user": .string(name)]
        for section in ["cluster", "user", "context"] {
            let present: JSON = config[section + "s"] ?? .null
            guard config.objectValue != nil, present.isNull || present.arrayValue != nil else {
                throw CommandError("\(path) is left as it is: it is not a kubeconfig")
            }
            var entry: JSON = ["name": .string(name)]
            entry[section] =
                section == "context" ? context : own[section + "s"]?.elements.first?[section]
            config[section + "s"] = .array(
                present.elements.filter { $0["name"]?.stringValue != name } + [entry])
        }
        config["current-context"] = .string(name)
        try Files.ensureDirectory(Files.folder(of: path), mode: 0o700)
        try Files.save(path, YAML.bytes(config), mode: 0o600)
    }
}
