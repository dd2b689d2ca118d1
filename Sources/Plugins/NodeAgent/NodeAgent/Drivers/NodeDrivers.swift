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
    init(
        _ host: DriverHost, tokens: ServiceAccountTokens,
        onUpkeepDue: @escaping @Sendable (CSIMount) -> Void
    ) throws {
        self.host = host
        volumes = try ExternalVolumes(host) { pod, audience, seconds in
            var source = CoreV1.ServiceAccountTokenProjection()
            (source.audience, source.expirationSeconds) = (audience, seconds)
            return try await tokens.token(source, for: pod, now: .now(), clock: .now())
        } onUpkeepDue: {
            onUpkeepDue($0)
        }
        plugins = try DevicePlugins(host)
        claims = try ResourceDrivers(host)
    }

    /// What is on the disk.
    var records: HoldingRecords {
        var records = HoldingRecords()
        (records.mounts, records.grants) = (volumes.records, plugins.records)
        records.claims = claims.records
        return records
    }

    /// The resources that device plugins have registered, with this agent or an earlier one.
    var deviceResources: Set<String> { Set(plugins.counts.value.keys) }

    /// Makes a call for the core. `access` reads for the pod.
    func perform(_ request: DriverRequest, access: ObjectAccess, isObsolete: Watched<Bool>) async
        -> Result<DriverAnswer, DriverFailure>
    {
        let (pod, deadline): (String, Duration?) = (request.pod, request.call.deadline)
        do {
            switch request.call {
            case .saveGrant(let grant, let key): try await plugins.save(grant, key: key, pod: pod)
            case .saveClaim(let claim, let key): try await claims.save(claim, key: key, pod: pod)
            case .preferDevices(let resource, let available, let required, let count):
                // A plugin keeps no state for these two, so a pod that ends need not wait.
                let ids: [String] = try await abandonable(when: isObsolete) {
                    try await plugins.prefer(
                        count, of: resource, available: available, required: required, for: pod)
                }
                return .success(.preferred(ids))
            case .allocate(let resource, let ids):
                let answer: Bytes = try await abandonable(when: isObsolete) {
                    try await plugins.allocate(ids, of: resource, for: pod)
                }
                return .success(.encoded(answer))
            case .prepareClaim(let claim):
                return .success(
                    .encoded(try await claims.prepare(claim, for: pod, within: deadline)))
            case .unprepareClaim(let claim):
                try await claims.unprepare(claim, for: pod, within: deadline)
            default: return await volumes.perform(request, access: access, isObsolete: isObsolete)
            }
            return .success(.done)
        } catch {
            return .failure(DriverFailure(error))
        }
    }

    /// Reads the pod's ResourceClaims, unless the pod changes or ends first.
    func claims(of pod: Object, _ access: ObjectAccess, _ isObsolete: Watched<Bool>) async
        -> Result<[PreparedClaim], RuntimeError>
    {
        do {
            let parts = try await abandonable(after: PodWork.readDeadline, when: isObsolete) {
                try await claims.wanted(by: pod, access: access)
            }
            return .success(parts)
        } catch {
            return .failure(RuntimeError(unlessInterrupted: "FailedPrepareDynamicResources", error))
        }
    }

    /// Waits until the pod's CSI and NFS mounts answer, unless the pod changes or ends first.
    func awaitMounts(of uid: String, isObsolete: Watched<Bool>) async throws(RuntimeError) {
        do {
            try await abandonable(when: isObsolete) { try await volumes.awaitMounts(of: uid) }
        } catch {
            throw RuntimeError(unlessInterrupted: "CreateContainerError", error)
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

    /// Empty for a pod without devices.
    func health(of pod: Object) -> PodHealth {
        guard plugins.records[pod.uid] != nil || claims.records[pod.uid] != nil else { return [:] }
        let spec: CoreV1.PodSpec = CoreV1.Pod(pod).spec
        let lists = [
            ("containerStatuses", spec.containers), ("initContainerStatuses", spec.initContainers),
        ]
        var shown: Object = pod
        for (list, containers) in lists {
            shown.status[list] = .array(containers.map { ["name": .string($0.name)] })
        }
        plugins.showHealth(in: &shown)
        claims.showHealth(in: &shown)
        var health: PodHealth = [:]
        for status in lists.flatMap({ shown.status[$0.0]?.elements ?? [] }) {
            health[status.string("name")] = status["allocatedResourcesStatus"]
        }
        return health
    }
}
