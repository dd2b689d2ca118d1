import AddressRecords
import Basics
import Documents
import Kinds
import Objects
import Reconciling

/// What a Gateway has of the address pool. A Service that is made for it holds the addresses.
struct GatewayAddresses: Sendable {
    /// The reason of `Programmed` by which a Gateway asks for that Service.
    static let waitingReason: String = "AddressNotAssigned"
    /// The message of `Programmed` for a Gateway that has left the hosts' addresses.
    static let ownNote: String = "at an address of the pool"

    /// Where its listeners are opened. Asking in vain for another address does not remove any of
    /// these.
    let assigned: [IPAddress]
    /// Those that clients can reach.
    let served: [IPAddress]
    /// The Node that announces the first of them.
    let holder: String?
    /// Set unless there is an address and every one that was asked for is served.
    let fault: Fault?

    /// `records` is nil while there is no Service.
    init(_ records: [ServiceAddress]?, wishes: [String]) {
        let given: [IPAddress] = (records ?? []).compactMap(\.address)
        // The Service follows a change of the Gateway a moment later.
        let wanted: Set<String> = Set(wishes.map { IPAddress($0)?.description ?? $0 })
        let isCurrent: Bool = wanted.isEmpty || wanted == Set(given.map(\.description))
        let usable: [ServiceAddress] = isCurrent ? (records ?? []).filter(\.isServed) : []
        assigned = given
        served = usable.compactMap(\.address)
        holder = usable.first?.holder
        if served.count >= max(wanted.count, 1) {
            fault = nil
        } else if !isCurrent, let obstacle = records?.compactMap(\.obstacle).first {
            fault = Fault("AddressNotUsable", obstacle)
        } else if let cause = records?.first(where: { !$0.isServed }) {
            let isUnusable: Bool = [.notUsable, .inUse, .noPool].contains(cause.state)
            fault = Fault(isUnusable ? "AddressNotUsable" : Self.waitingReason, cause.message)
        } else {
            fault = Fault(Self.waitingReason, "its Service has no address yet; see its events")
        }
    }

    /// The addresses in a Gateway's spec.
    static func wishes(of gateway: Object) -> [String] {
        gateway.spec.items("addresses").prefix(16).map { $0.text("value") }.filter { !$0.isEmpty }
    }

    /// The name depends on the Gateway's UID, so no Service of the user's has it by chance.
    static func service(of gateway: Object) -> ObjectReference {
        let name: String = ServiceAddress.serviceName(ofGateway: gateway.name, uid: gateway.uid)
        return ObjectReference(.service, namespace: gateway.namespace, name: name)
    }
}
