import BackupFiles
import Basics
package import Catalogue
import Credentials
import Destinations
import Documents
import History
import Host
package import HostFiles
import Kinds
import KubernetesClient
import Objects
package import Store
package import Supervisor
package import VolumeCopies

/// Takes a claim's local volume to another node: the shell of `MoveStep`. All calls block.
package final class VolumeMove {
    package struct Part {
        package let volume: LocalVolume
        package let source: VolumePlace
        let target: VolumePlace
        package let bytes: UInt64
    }

    /// The pods stop after a pass that sent less than this, or hardly less than the one before.
    private static let restBytes: UInt64 = 8 << 20

    private let namespace: String
    private let target: String
    private let store: any Store
    private let client: MoveClient
    private let nodes: NodeVolumes
    private let swap: VolumeSwap
    private let survey: () throws -> MovePlan
    package let plan: MovePlan
    /// Empty if the claim is on the target already.
    package let parts: [Part]
    private let notify: Notify
    private var record: MoveRecord
    private var mirrors: [VolumeMirror] = []
    private var renewal: Task<Void, Never>?
    private var pods: [Object] = []
    private var isCommitted: Bool = false
    /// What is left for the user to do.
    private var problems: [String] = []

    /// Changes nothing, and throws if the move cannot work.
    package init(
        claim: String, in namespace: String, to target: String, _ directory: DataDirectory,
        store: any Store, notify: @escaping Notify
    ) throws {
        let (client, nodes) = (MoveClient(directory), NodeVolumes(directory: directory))
        let survey = { () throws -> MovePlan in
            let objects =
                try MovePlan.kinds.flatMap { try client.list($0) }
                + MovePlan.ownerKinds.flatMap { try client.list($0, in: namespace) }
            return try MovePlan(claim: claim, in: namespace, to: target, objects)
        }
        var plan = try survey()
        if try Self.isMoving(plan, store) {
            notify(.progress("waiting for an earlier move to end"))
            try waitUntil("another move still has the volume", seconds: 60) {
                try !Self.isMoving(plan, store)
            }
            plan = try survey()
        }
        var random = SystemRandomNumberGenerator()
        parts = try plan.volumes.map { volume in
            let new = VolumePlace(node: target, name: "pvc-" + Names.uid(using: &random))
            try nodes.call(.keep, new)
            guard let (old, bytes) = try nodes.measure(volume) else {
                let absence: String = "claim \(volume.claim) has no directory on \(volume.node)"
                throw volume.isUnused
                    ? HostError(absence + ", since no pod has used it", remedy: .recreateClaim)
                    : HostError(absence, remedy: .restoreClaim(volume.claim))
            }
            return Part(volume: volume, source: old, target: new, bytes: bytes)
        }
        record = MoveRecord(id: Names.uid(using: &random), volumes: plan.volumes.map(\.name))
        (self.namespace, self.target, self.store, self.plan) = (namespace, target, store, plan)
        (self.client, self.nodes, self.survey, self.notify) = (client, nodes, survey, notify)
        swap = VolumeSwap(directory)
        if !parts.isEmpty { try commit(isDryRun: true) }
    }

    /// Throws unless the move is complete. The error says which copy is in use.
    package func run() throws {
        let failures = MoveStep.first.run(perform)
        endRenewal()
        mirrors = []
        let failed = failures.map(\.step)
        let reasons = failures.map { HostError(wrapping: $0.error).message }
        if failed.contains(.lift) || failed.contains(.restart) {
            problems.append("a server will let the pods start again")
        }
        if failed.contains(.commit) {
            // The answer may have been lost. Once the hold is lifted, the store's word is final.
            guard !failed.contains(.lift),
                let volumes = try? client.list(.persistentVolume)
            else {
                throw HostError((reasons + problems).joined(separator: "; "), remedy: .checkMove)
            }
            isCommitted = volumes.contains { $0.name == parts.first?.target.name }
        }
        guard isCommitted else {
            swap.discard()
            throw HostError("nothing was moved: " + (reasons + problems).joined(separator: "; "))
        }
        problems += swap.awaitPlacement(parts.map(\.target))
        guard !problems.isEmpty else { return }
        let rest = (reasons + problems).joined(separator: "; ")
        throw HostError("the volume has moved, but: \(rest)", kind: .incomplete)
    }

    private func perform(_ step: MoveStep) throws {
        switch step {
        case .copy: try copy()
        case .announce: try announce()
        case .hold: try client.hold(record)
        case .remember:
            pods = MovePlan.users(of: plan.claims, among: try client.list(.pod, in: namespace))
            record.pods = pods.filter { $0.controllerOwner == nil && !$0.isBeingDeleted }
            try announce()
        case .stop:
            notify(.progress("stopping \(counted(pods.count, "pod"))"))
            try client.stop(pods)
        case .copyRest:
            client.disconnect()
            _ = try pass("copying the rest and verifying", isLast: true)
            try swap.verify()
        case .commit:
            notify(.progress("switching to \(target)"))
            try commit(isDryRun: false)
            isCommitted = true
        case .lift: try client.lift(record)
        case .restart: problems += try client.restart(record)
        case .forget:
            endRenewal()
            try blockOn { [store, record] in try await store.apply([.delete(key: record.key)]) }
        }
    }

    private func copy() throws {
        client.disconnect()
        mirrors = try parts.map {
            try VolumeMirror(from: $0.source, to: $0.target, through: nodes.directory)
        }
        var (before, sent) = (UInt64.max, try pass("copying while the pods run", isLast: false))
        while sent >= Self.restBytes, sent < before / 4 * 3 {
            (before, sent) = (sent, try pass("copying what has changed", isLast: false))
        }
        // Hours may have passed.
        guard Set(try survey().volumes.map(\.name)) == Set(record.volumes),
            try !Self.isMoving(plan, store)
        else { throw HostError("the claim or its pods have changed during the copy") }
    }

    /// Returns the bytes that were sent.
    private func pass(_ title: String, isLast: Bool) throws -> UInt64 {
        notify(.progress(title))
        var sent: UInt64 = 0
        for (part, mirror) in zip(parts, mirrors) {
            let meter = TransferMeter(subject: part.volume.claim)
            defer { meter.finish() }
            sent += try mirror.pass(isLast: isLast) { meter.update(done: $0, of: part.bytes) }
            meter.update(done: part.bytes, of: part.bytes)
            if isLast { swap.keep(part.target) }
        }
        return sent
    }

    private func announce() throws {
        endRenewal()
        let (store, put) = (store, record.put)
        try blockOn { try await store.apply([put]) }
        renewal = Task {
            while (try? await Task.sleep(for: MoveRecord.renewal)) != nil {
                // It is not cancelled halfway, or it could overtake a later write.
                _ = await Task { try await store.apply([put]) }.result
            }
        }
    }

    private func endRenewal() {
        guard let task = renewal.take() else { return }
        task.cancel()
        try? blockOn { await task.value }
    }

    private func commit(isDryRun: Bool) throws {
        var volumes: JSON = [:]
        for part in parts { volumes[part.volume.name] = .string(part.target.name) }
        let body: JSON = [
            "format": 1, "id": .string(record.id), "node": .string(target), "volumes": volumes,
        ]
        try client.call("POST", "\(HistoryRequest.pathPrefix)move?dryRun=\(isDryRun)", body)
    }

    private static func isMoving(_ plan: MovePlan, _ store: any Store) throws -> Bool {
        let held = try blockOn { try await store.records(under: MoveRecord.prefix) }
            .flatMap { try MoveRecord($0).volumes }
        return plan.volumes.contains { held.contains($0.name) }
    }
}
