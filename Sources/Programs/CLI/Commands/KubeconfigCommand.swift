import ArgumentParser
import Basics
import Documents
import Host
import HostFiles
import Inspection
import Supervisor

/// `martlet kubeconfig`
struct KubeconfigCommand: ReportingCommand, ClusterFlags {
    static let configuration = CommandConfiguration(
        commandName: "kubeconfig", abstract: "Print the administrator's kubeconfig, or merge it.",
        discussion: """
            --merge adds a context to the first file in KUBECONFIG, or to ~/.kube/config, and \
            makes it the current one. Under sudo that is the file of the user who called sudo. \
            The certificate in it lasts a year, or until the CAs are rotated.
            """)

    @Option(help: ArgumentHelp(AnyDirectoryFlags.help), completion: .directory)
    var dataDir: String?

    @Flag(help: "Add a context to your kubeconfig instead of printing.")
    var merge: Bool = false

    @Option(
        help: """
            A cluster that `martlet start --name` made. With --merge and any other cluster: the \
            name of the context, which replaces one of that name.
            """, completion: ShellCompletion.clusters)
    var name: Defaulted = Defaulted("martlet")

    func validate() throws {
        if name.value.isEmpty { throw ValidationError("--name needs a value") }
        if name.value != "martlet", !merge, dataDir != nil {
            throw ValidationError("--name with --data-dir names a context, and needs --merge")
        }
    }

    func perform() async throws {
        let (directory, origin) = request.choice
        let keepsName = request.name != nil || origin == .context && name.given == nil
        let named = keepsName ? NamedCluster(at: directory) : nil
        let isStoreOnly: Bool = try directory.load().layout.isStoreOnly
        guard !isStoreOnly, Files.exists(directory.kubeconfigPath) else {
            throw CommandError("\(directory.path) has no kubeconfig: it runs no API server")
        }
        let own: Bytes = try Files.load(directory.kubeconfigPath)
        guard merge else {
            let text = String(decoding: own, as: UTF8.self)
            let outside: String? = try PublishedAPI.fromEnvironment()?.kubeconfig(from: text)
            try OutputPath.makePrivate()
            return print(outside ?? text, terminator: "")
        }
        if let named { return say(try named.addContext()) }
        let source: JSON = try ConfigDocument.parse(own)
        let path: String = try UserKubeconfig.paths()[0]
        let context: String = name.value
        try CallingUser.become()
        try UserKubeconfig.edit(path) { $0.setContext(context, from: source, owner: nil) }
        say("\(path) has the context \(context), and it is the current one")
    }

    var clusterRequest: ClusterRequest? { request }

    /// Without a name where `--name` is absent or names a context.
    private var request: ClusterRequest {
        let mayNameContext = merge || name.value == "martlet"
        let namesCluster = dataDir == nil && (!mayNameContext || NamedCluster.exists(name.value))
        return AnyDirectoryFlags.request(name: namesCluster ? name.given : nil, dataDir: dataDir)
    }
}
