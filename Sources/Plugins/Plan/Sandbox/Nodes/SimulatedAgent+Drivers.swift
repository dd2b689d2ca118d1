import AgentCore
import Basics
import Documents
import Kinds
import Objects

/// The calls for a pod's volumes and devices.
extension SimulatedAgent {
    func perform(_ request: DriverRequest) {
        func answer(_ result: Result<DriverAnswer, DriverFailure>) {
            feed(.answered(subject: request.subject, result))
        }
        guard let drivers: SimulatedDrivers = node.drivers else {
            preconditionFailure("a node without drivers resolves no volume that needs one")
        }
        switch request.call {
        case .saveMount, .saveGrant, .saveClaim: later(1) { answer(self.save(request)) }
        case .findMounts(let paths): later(1) { answer(.success(drivers.mounted(among: paths))) }
        case .settle(let volume):
            later(1) { answer(.success(drivers.mounted(among: [volume.target]))) }
        case .describeDriver: later(1) { answer(.success(.driver(stages: true, attaches: true))) }
        case .awaitAttachment(let volume, let trustsSaved):
            later(1) { await self.awaitAttachment(of: volume, trustsSaved, attempts: 20, answer) }
        case .stage, .publish, .unpublish, .unstage: later(1) { drivers.take(request.call, answer) }
        case .allocate:
            later(timeline.jitter(5)) {
                let failure = DriverFailure("the device plugin does not answer")
                answer(drivers.offers.isEmpty ? .failure(failure) : .success(.encoded([])))
            }
        case .maintain, .watch, .removeFolders: later(0) { answer(.success(.done)) }
        case .mountNFS, .unmountNFS, .preferDevices, .prepareClaim, .unprepareClaim:
            later(0) { answer(.failure(DriverFailure("no such driver is simulated"))) }
        }
    }

    private func save(_ request: DriverRequest) -> Result<DriverAnswer, DriverFailure> {
        if node.isDiskFailing?() == true { return .failure(DriverFailure("the disk has failed")) }
        node.disk.holdings.apply(request.call, pod: request.pod)
        if case .saveMount(nil, _, _) = request.call {
            later(timeline.jitter(20)) { _ = try? await self.reportNode() }
        }
        return .success(.done)
    }

    private func awaitAttachment(
        of volume: CSIMount, _ trustsSaved: Bool, attempts: Int,
        _ answer: @escaping (Result<DriverAnswer, DriverFailure>) -> Void
    ) async {
        if attempts == 20, !trustsSaved, (try? await reportNode()) != true {
            return answer(.failure(DriverFailure("cannot report the volume as in use")))
        }
        let name: String = volume.identity.attachmentName(node: node.profile.name)
        var found: Object? = try? await read(.volumeAttachment, "", name, for: volume.pod.uid)
        if !trustsSaved {
            found = try? await node.link.get(
                ResourceKind.volumeAttachment.key(namespace: "", name: name))
        }
        if let found, !found.isBeingDeleted, found.status["attached"] == true {
            return answer(.success(.attached([:])))
        }
        guard attempts > 1 else { return answer(.failure(DriverFailure("it is not attached"))) }
        later(500) {
            await self.awaitAttachment(of: volume, trustsSaved, attempts: attempts - 1, answer)
        }
    }
}
