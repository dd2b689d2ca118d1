import AgentCore
import Basics
import CSI
import Devices
import Documents
import DriverClient
import Objects
import PodRuntime
import Views
import Volumes

/// Everything that plugs into the node: CSI drivers, device plugins and DRA drivers.
struct NodeDrivers: Sendable {
    let volumes: ExternalVolumes
    let plugins: DevicePlugins
    let claims: ResourceDrivers
    let host: DriverHost

    /// Blocking.
    init(_ host: DriverHost, tokens: ServiceAccountTokens) throws {
        self.host = host
        volumes = try ExternalVolumes(host) { pod, audience, seconds in
            var source = CoreV1.ServiceAccountTokenProjection()
            (source.audience, source.expirationSeconds) = (audience, seconds)
            return try await tokens.token(source, for: pod, now: .now(), clock: .now())
        }
        plugins = try DevicePlugins(host)
        claims = try ResourceDrivers(host)
    }

    /// The pods that hold something of a driver, by uid.
    var pods: Set<String> { volumes.pods.union(plugins.pods).union(claims.pods) }

    /// Mounts a CSI or NFS volume, unless the pod changes or ends first.
    func mount(_ use: VolumeUse, _ access: ObjectAccess, isObsolete: Watched<Bool>)
        async throws(RuntimeError) -> String
    {
        let result: Result<String, RuntimeError> = try await Self.run(
            "FailedMount", until: isObsolete
        ) {
            await volumes.mount(use, access: access)
        }
        return try result.get()
    }

    /// Allocates and prepares the pod's devices, unless the pod changes or ends first.
    func prepareDevices(of pod: Object, _ access: ObjectAccess, isObsolete: Watched<Bool>)
        async throws(RuntimeError)
    {
        if !plugins.counts.value.isEmpty {
            try await Self.run("FailedAllocateDevices", until: isObsolete) {
                try await plugins.allocate(pod)
            }
        }
        guard pod.spec["resourceClaims"] != nil || pod.status["extendedResourceClaimStatus"] != nil
        else { return }
        try await Self.run("FailedPrepareDynamicResources", until: isObsolete) {
            try await claims.prepare(pod, access: access)
        }
    }

    /// Waits until the pod's CSI and NFS mounts answer, unless the pod changes or ends first.
    func awaitMounts(of uid: String, isObsolete: Watched<Bool>) async throws(RuntimeError) {
        guard volumes.pods.contains(uid) else { return }
        try await Self.run(RuntimeError.interrupted, until: isObsolete) {
            try await volumes.awaitMounts(of: uid)
        }
    }

    /// What a container gets of its devices. Call it just before the start.
    func edits(for container: CoreV1.Container, of pod: Object) async throws(RuntimeError)
        -> DeviceEdits
    {
        do {
            var edits: DeviceEdits = try await plugins.start(container.name, of: pod.uid)
            edits.cdiDevices += claims.cdiDevices(of: container, in: pod)
            return edits
        } catch {
            throw RuntimeError("CreateContainerError", error)
        }
    }

    /// Shows the health of the pod's devices in its status.
    func showHealth(in pod: inout Object) {
        plugins.showHealth(in: &pod)
        claims.showHealth(in: &pod)
    }

    /// Gives back what a pod holds. Returns when that is done, or the task is cancelled.
    func release(_ uid: String) async {
        guard pods.contains(uid) else { return }
        async let unmounted: Void = volumes.release(uid)
        await plugins.release(uid)
        await claims.release(uid)
        await unmounted
    }

    private static func run<Value: Sendable>(
        _ reason: String, until isObsolete: Watched<Bool>,
        _ body: @escaping @Sendable () async throws -> Value
    ) async throws(RuntimeError) -> Value {
        let result: Result<Value, RuntimeError>? = await interruptible {
            do {
                return .success(try await body())
            } catch {
                return .failure(RuntimeError(reason, error))
            }
        } by: {
            await isObsolete.wait { $0 }
        }
        guard let result else { throw RuntimeError(reason, "the pod changed or ended meanwhile") }
        return try result.get()
    }
}
