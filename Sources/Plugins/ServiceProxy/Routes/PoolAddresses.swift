import AddressRecords
import Basics
import Kinds
import Objects
import Reconciling

/// The addresses that Services and Gateways have from the pool. One of them may be on this host's
/// interface, but it is never the host's own.
public final class PoolAddresses: Sendable {
    private struct Entry: Equatable {
        let addresses: [IPAddress]
        let isGateway: Bool
    }

    /// Yields after a change, and whenever somebody else wants its one reader to look again.
    let wakeups = AsyncStream<Void>.makeStream(bufferingPolicy: .bufferingNewest(1))
    private let entries: Locked<[ObjectReference: Entry]> = Locked([:])

    public init() {}

    var all: Set<IPAddress> { Set(entries.withLock { $0 }.values.flatMap(\.addresses)) }

    /// Those that packet rules serve, rather than the ingress.
    var ofServices: Set<IPAddress> {
        Set(entries.withLock { $0 }.values.filter { !$0.isGateway }.flatMap(\.addresses))
    }

    /// Returns whether any has changed.
    func observe(_ changes: [Change]) -> Bool {
        var isChanged: Bool = false
        for change in changes where change.kind == .service {
            let addresses: [IPAddress] =
                change.new.map(ServiceAddress.all)?.compactMap(\.address) ?? []
            let new: Entry? =
                addresses.isEmpty
                ? nil
                : Entry(addresses: addresses, isGateway: ServiceAddress.isForGateway(change.latest))
            let reference: ObjectReference = change.reference
            guard entries.withLock({ $0[reference] }) != new else { continue }
            entries.withLock { $0[reference] = new }
            isChanged = true
        }
        if isChanged { wakeups.continuation.yield() }
        return isChanged
    }
}
