import ArgumentParser
import Basics
import Documents
import Host
import HostFiles
import Inspection
import Supervisor

/// `martlet kubeconfig`
struct KubeconfigCommand: ReportingCommand, ChoosesCluster {
    static let configuration = CommandConfiguration(
        commandName: "kubeconfig", abstract: "Print the administrator's kubeconfig, or merge it.",
        discussion: """
            --merge adds a context to the first file in KUBECONFIG, or to ~/.kube/config, and \
            makes it the current one. Under sudo that is the file of the user who called sudo. \
            The certificate in it lasts a year, or until the CAs are rotated.
            """)

    @OptionGroup var operand: ClusterOperand

    @Option(help: "The cluster's data directory, instead of its name.", completion: .directory)
    var dataDir: String?

    @Flag(help: "Add a context to your kubeconfig instead of printing.")
    var merge: Bool = false

    @Option(
        help: """
            The cluster's name. With --merge and a cluster without one: the name of the context \
            (default: martlet), which replaces one of that name.
            """, completion: ShellCompletion.clusters)
    var name: String?

    var chosenCluster: ClusterFlags? { place }

    /// Without a name where `--name` names the context.
    private var place: ClusterFlags {
        let namesContext: Bool = merge && (dataDir != nil || name.map(NamedCluster.exists) == false)
        return operand.or(ClusterFlags(name: namesContext ? nil : name, dataDir: dataDir))
    }

    func validate() throws {
        if name == "" { throw ValidationError("--name needs a value") }
        if name != nil, !merge, dataDir != nil {
            throw ValidationError("--name with --data-dir names a context, and needs --merge")
        }
        try operand.check(against: ClusterFlags(name: name, dataDir: dataDir))
        try place.validate()
    }

    func perform() async throws {
        let directory: DataDirectory = place.directory
        let keepsName: Bool = place.name != nil || name == nil && dataDir == nil
        let named: NamedCluster? = keepsName ? NamedCluster(at: directory) : nil
        let own: Bytes = try Files.load(try directory.existingKubeconfig())
        guard merge else {
            let text = String(decoding: own, as: UTF8.self)
            let outside: String? = try PublishedAPI.fromEnvironment()?.kubeconfig(from: text)
            try OutputPath.makePrivate()
            return print(outside ?? text, terminator: "")
        }
        if let named { return say(try named.addContext()) }
        let source: JSON = try ConfigDocument.parse(own)
        let path: String = try UserKubeconfig.paths()[0]
        let context: String = name ?? "martlet"
        try CallingUser.become()
        try UserKubeconfig.edit(path) { $0.setContext(context, from: source, owner: nil) }
        say("\(path) has the context \(context), and it is the current one")
    }
}
