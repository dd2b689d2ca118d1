package import APIServer
import Basics
import Controllers
import HTTP
import Host
package import HostFiles
import Housekeeping
package import Logging
import PluginParameters
import RBAC
import Reconciling
import RemoteStore
import Sandbox
import Scheduler
import SignIn
import Store
package import Supervisor
import Tokens

/// An API server in kube-apiserver's place under other people's tests. It has no data directory:
/// the state is in an etcd, and the caller brings the keys.
package struct TestServerProcess: Sendable {
    package var store: ExternalStore
    package var certificatePath: String
    package var keyPath: String
    package var host: String = ClusterLayout.Replica.loopback
    package var port: Int = 6443
    package var clientAuthorityPath: String?
    /// Nil for a key that lasts as long as the process.
    package var tokenKeyPath: String?
    package var serviceRange: String = "10.0.0.0/24"
    package var disabledAdmission: Set<AdmissionSwitch> = []
    package var access: AccessOptions = AccessOptions()
    /// With a number, even 0, the controllers, the scheduler and that many simulated nodes run.
    package var nodeCount: Int?

    package init(store: ExternalStore, certificatePath: String, keyPath: String) {
        (self.store, self.certificatePath, self.keyPath) = (store, certificatePath, keyPath)
    }

    /// Runs until `stop` ends. The port opens last, so a test never sees half a cluster.
    package func run(_ log: Logger, until stop: StopLatch) async throws {
        DescriptorLimit.raise()
        let tls = TLSServerOptions(
            certificate: try CertificateFiles.shown(certificate: certificatePath, key: keyPath),
            clientAuthorityPEM: try clientAuthorityPath.map(CertificateFiles.authority),
            clientCertificates: clientAuthorityPath == nil ? .none : .optional)
        let options: APIServer.Options = try serverOptions(log, stop)
        let channel: GRPCChannel = try store.channel()
        defer { channel.close() }
        let remote = RemoteStore(channel: channel, patienceMilliseconds: 5_000)
        let server = APIServer(store: remote, options: options)
        let (started, controllers) = (StopLatch(), try controllers(server, options))
        async let running: Void = stop.run {
            await work(server, remote, controllers) { started.raise() }
        }
        Task {
            await stop.wait()
            started.raise()
        }
        await started.wait()
        if !stop.isRaised {
            do {
                let listener: HTTPServer = try await HTTPServer.start(
                    host: host, port: port, tls: tls, group: APIServer.eventLoops,
                    limits: HTTPLimits().forPort(of: server), handler: server.handler, log: log)
                log.info("serves the Kubernetes API on port \(listener.port)")
                await stop.wait()
                await listener.stop()
            } catch {
                stop.raise()
                throw error
            }
        }
        await running
    }

    private func serverOptions(_ log: Logger, _ stop: StopLatch) throws -> APIServer.Options {
        var options = APIServer.Options()
        options.port = port
        options.serviceRange = serviceRange
        options.disabledAdmission = disabledAdmission
        options.log = log
        if let tokenKeyPath {
            let text: String = try Files.loadText(tokenKeyPath)
            if let key = try? TokenKey(pem: text) {
                options.tokenKey = key
            } else {
                log.warning("\(tokenKeyPath) is no usable key: a temporary key signs the tokens")
            }
        }
        options.auditLog = try access.openAuditLog(log)
        let signIn: SignInService? = try access.openSignIn(log)
        options.externalAccess = signIn
        if let signIn { Task { await stop.run(signIn.run) } }
        return options
    }

    private func controllers(
        _ server: APIServer, _ options: APIServer.Options
    ) throws(HostError) -> ControllerService.Configuration {
        var controllers = ControllerService.Configuration()
        controllers.environment.pipeline = server.pipeline
        controllers.environment.backends = server.backends
        controllers.log = options.log
        // The CA of the certificate is not among the files, and clients accept it as a root.
        controllers.rootCertificatePEM = try Files.loadText(certificatePath)
        controllers.tokenKey = options.tokenKey
        controllers.podRanges = PodRanges(NetworkSettings.simulatedRange)
        controllers.providesLocalStorage = true
        return controllers
    }

    /// Everything but the port, until the task is cancelled.
    private func work(
        _ server: APIServer, _ remote: RemoteStore,
        _ controllers: ControllerService.Configuration, onReady: @escaping @Sendable () -> Void
    ) async {
        let log: Logger = controllers.log
        guard await bootstrap(server, remote, log) else { return }
        await withTaskGroup(of: Void.self) { tasks in
            tasks.addTask { await server.followConfiguration() }
            tasks.addTask {
                await CompactionService.run(on: remote, intervalSeconds: 300, log: log)
            }
            guard let nodeCount else {
                tasks.addTask { await DefinitionService(store: remote, controllers).run() }
                return onReady()
            }
            var scheduler = SchedulerService.Configuration()
            scheduler.environment = controllers.environment
            scheduler.log = log
            let nodes = LiveNodes(
                ClusterLayout.nodeNames(count: nodeCount),
                ranges: PodRanges(NetworkSettings.simulatedRange), pipeline: server.pipeline)
            tasks.addTask { await ControllerService(store: remote, controllers).run() }
            tasks.addTask { [scheduler] in await SchedulerService(store: remote, scheduler).run() }
            tasks.addTask { await nodes.run(onReady: onReady) }
        }
    }

    /// Tries until the objects that every cluster has are there. False if it is cancelled first.
    private func bootstrap(_ server: APIServer, _ remote: RemoteStore, _ log: Logger) async -> Bool
    {
        var told: String = ""
        repeat {
            do {
                remote.use(try await remote.version())
                try await server.bootstrap()
                try await BootstrapPolicy.install(
                    server.pipeline, withControllerRoles: nodeCount == nil)
                return true
            } catch {
                if told != "\(error)" { log.warning("waits for etcd at \(store.text): \(error)") }
                told = "\(error)"
            }
        } while (try? await Task.sleep(for: .milliseconds(100))) != nil
        return false
    }
}
