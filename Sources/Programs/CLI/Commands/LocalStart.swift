import Basics
import Configuration
import Host
import HostFiles
import Supervisor

/// What `start` and `up` do around the launch of a local cluster: a named one gets its ports before
/// it, and a context when it is ready.
final class LocalStart: Sendable {
    let specification: HostSpecification
    let printer: HostEventPrinter
    private let named: NamedCluster?
    private let ports: [GivenFlag]
    private let isNew: Bool
    private let record: NamedCluster.Record?
    /// Held until the cluster listens, so that no other one chooses the same ports.
    private let lock: Locked<DirectoryLock?>

    private var directory: DataDirectory { specification.directory }

    init(_ host: HostConfiguration) throws {
        var specification: HostSpecification = host.specification
        let directory: DataDirectory = specification.directory
        printer = HostEventPrinter(directory)
        named = try host.flags.value(of: "name").map(NamedCluster.init(_:))
        lock = Locked(named == nil ? nil : try NamedCluster.lock())
        isNew = try !Files.isPresent(directory.path)
        record = try named?.readRecord()
        let isRunning: Bool = RunningSupervisor(lockPath: directory.lockPath) != nil
        if let named, !isRunning {
            try Files.ensureDirectory(directory.path, mode: 0o700)
            try named.avoidOthersRanges()
        }
        ports =
            try named?.choosePorts(for: &specification, besides: host.flags, isRunning: isRunning)
            ?? []
        self.specification = specification
    }

    /// Takes back the choice of ports if the cluster has not become ready.
    func fail() {
        guard let named, let record, lock.withLock({ $0 != nil }) else { return }
        if RunningSupervisor(lockPath: directory.lockPath) == nil { try? named.write(record) }
        if isNew, !directory.hasLayout { Files.remove(directory.path) }
    }

    /// Gives the user the cluster's context, and prints the ready line if it has just started.
    ///
    /// - Parameter addContext: does that for a named cluster, and returns a line that says so.
    /// - Throws: if the cluster got no context, because kubectl then still means another one.
    func finish(isStarted: Bool, addContext: (NamedCluster) throws -> String) throws(HostError) {
        defer { lock.withLock { $0.take() }?.release() }
        let hasKubernetes: Bool = (try? directory.load().layout)?.isStoreOnly == false
        let context: Result<String, any Error>? =
            hasKubernetes ? named.map { cluster in Result { try addContext(cluster) } } : nil
        if isStarted {
            var writer: CommandWriter = .current
            // KUBECONFIG may name another cluster's own file, which gets no context.
            if case .success? = context,
                Kubeconfig.variable("KUBECONFIG") == nil
                    || Kubeconfig.current?.dataDirectory?.isSame(as: directory) == true
            {
                (writer.isCurrentContext, writer.usesSudo) = (true, false)
            }
            printer.announce(writer)
            if !ports.isEmpty { say("ports: " + ports.map(\.description).joined(separator: " ")) }
        }
        switch context {
        case .success(let line)?: say(line)
        case .failure(let error)?:
            let file: String = shellQuoted(directory.kubeconfigPath)
            throw HostError(
                "the cluster runs, but got no context: \(error); "
                    + "kubectl reaches it with --kubeconfig \(file)", kind: .incomplete)
        case nil where hasKubernetes && CallingUser.isBehindSudo:
            printNotice(.note("to use kubectl without sudo, run `martlet kubeconfig --merge`"))
        case nil: break
        }
        let implied = FoundCluster(given: nil, context: Kubeconfig.current?.usableDirectory)
        if isStarted, !implied.directory.isSame(as: directory), implied.directory.holdsCluster {
            let other: String = NamedCluster(at: implied.directory)?.name ?? implied.directory.path
            let flag: String =
                named.map { "--name " + $0.name } ?? "--data-dir " + shellQuoted(directory.path)
            printNotice(.note("commands without \(flag) still mean the cluster \(other)"))
        }
    }
}
