import AddressRecords
import Addresses
import Basics
import Joining
import Kinds
import Logging
import Objects
import Pipeline
import Settings
import Store
import Supervisor

extension ControlPlane {
    /// Stores the pool of `--address-pool`, and competes for the API's address until the stop.
    /// Returns once a server answers at that address, or has had its time to take it.
    func serveAddresses(_ pipeline: WritePipeline, until stop: StopLatch) async throws {
        guard let host = try HostSettings.read(directory) else { return }
        Task { await stop.run { await PoolRequest(directory).store(through: pipeline, log: log) } }
        guard let address = host.apiAddress else { return }
        let key: Bytes = AddressLease.Scope.api.key(of: address)
        let earlier: KeyValue? = try? await store.record(key)
        let announcer = Announcer(.api, host: host.identity.name, store: store, log: log)
        announcer.want([address])
        Task { await stop.run(announcer.run) }
        if Link.all()?.contains(where: { $0.reaches(address) }) == false {
            return log.warning("the API's address \(address) is not in a subnet of this host")
        }
        let end: MonotonicTime = .now().advanced(milliseconds: 8_000)
        while !stop.isRaised, MonotonicTime.now() < end {
            // A backup or the last run may have left a Lease whose holder is gone.
            if let stored = try? await store.record(key),
                let lease = (try? Object.decode(stored, as: .lease)).flatMap(AddressLease.init),
                lease.holder != host.identity.name || stored.modRevision != earlier?.modRevision
            {
                if let machine = lease.answeredBy {
                    return log.warning("the machine \(machine) has the API's address \(address)")
                }
                if await Neighbours.isAnswered(address) { return }
            }
            try await Task.sleep(for: .milliseconds(50))
        }
    }
}
