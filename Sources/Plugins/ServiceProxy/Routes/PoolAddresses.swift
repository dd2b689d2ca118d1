import AddressRecords
import Basics
package import HostState
import Kinds
import Objects
import Reconciling

/// What is served at the pool's addresses of one family.
struct PoolUses: Equatable {
    /// Those that packet rules serve, rather than the ingress.
    var ofServices: Set<IPAddress> = []
    /// Those that may be on this host's interface.
    var announced: Set<IPAddress> = []
    var listeners: Set<HostPort> = []
}

/// The addresses that Services and Gateways have from the pool. One of them may be on this host's
/// interface, but it is never the host's own.
public final class PoolAddresses: Sendable {
    private struct Entry: Equatable {
        let addresses: [IPAddress]
        let isGateway: Bool
        /// Of the pool of `martlet up`, which no other machine reaches.
        let isLocal: Bool
    }

    /// Yields after a change, and whenever somebody else wants its one reader to look again.
    let wakeups = AsyncStream<Void>.makeStream(bufferingPolicy: .bufferingNewest(1))
    private let entries: Locked<[ObjectReference: Entry]> = Locked([:])
    private let listeners: Locked<Set<HostPort>> = Locked([])

    public init() {}

    var all: Set<IPAddress> { Set(entries.withLock { $0 }.values.flatMap(\.addresses)) }

    func uses(in family: IPFamily) -> PoolUses {
        let all: [Entry] = Array(entries.withLock { $0 }.values)
        func addresses(_ isWanted: (Entry) -> Bool) -> Set<IPAddress> {
            Set(all.filter(isWanted).flatMap(\.addresses).filter { $0.family == family })
        }
        let announced: Set<IPAddress> = addresses { !$0.isLocal }
        return PoolUses(
            ofServices: addresses { !$0.isGateway }, announced: announced,
            listeners: listeners.withLock { $0 }.filter {
                $0.address.map(announced.contains) == true
            })
    }

    /// Replaces the ports that the ingress serves at Gateways' addresses.
    package func setListeners(_ ports: Set<HostPort>) {
        guard listeners.withLock({ $0 }) != ports else { return }
        listeners.withLock { $0 = ports }
        wakeups.continuation.yield()
    }

    /// Returns whether any has changed.
    func observe(_ changes: [Change]) -> Bool {
        var isChanged: Bool = false
        for change in changes where change.kind == .service {
            let records: [ServiceAddress] = change.new.map(ServiceAddress.all) ?? []
            let addresses: [IPAddress] = records.compactMap(\.address)
            let new: Entry? =
                addresses.isEmpty
                ? nil
                : Entry(
                    addresses: addresses, isGateway: ServiceAddress.isForGateway(change.latest),
                    isLocal: records.contains { $0.state == .local })
            let reference: ObjectReference = change.reference
            guard entries.withLock({ $0[reference] }) != new else { continue }
            entries.withLock { $0[reference] = new }
            isChanged = true
        }
        if isChanged { wakeups.continuation.yield() }
        return isChanged
    }
}
