import AddressRecords
package import Basics
package import HostState
package import Kinds
import NIOCore
import ObjectCache
import Objects
package import Reconciling
import Views

/// What is served at the pool's addresses of one family.
package struct PoolUses: Equatable {
    /// Those that this host may announce. Only the ports below answer there.
    var guarded: Set<IPAddress> = []
    /// What packet rules serve there.
    var servicePorts: Set<Frontend> = []
    /// What the ingress serves there.
    var listeners: Set<Frontend> = []
    /// Addresses of Services whose ports are not listed.
    var exempt: Set<IPAddress> = []
}

/// The addresses that Services and Gateways have from the pool. One of them may be on this host's
/// interface, but it is never the host's own.
public final class PoolAddresses: Sendable {
    private struct Entry: Equatable {
        var addresses: [IPAddress] = []
        var guarded: Set<IPAddress> = []
        var servicePorts: Set<Frontend> = []
        var isForIngress: Bool = false
        var exempt: Set<IPAddress> = []
    }

    /// Of one Service. More would slow down every rewrite of the guard's table.
    private static let listedPortsMax: Int = 100

    /// Signalled after a change.
    let wakeup: Wakeup = Wakeup()
    private let entries: Locked<[ObjectReference: Entry]> = Locked([:])
    private let listeners: Locked<Set<HostPort>> = Locked([])

    public init() {}

    var all: Set<IPAddress> { Set(entries.withLock { $0 }.values.flatMap(\.addresses)) }

    /// The addresses that the host's interfaces have now.
    package static func onInterfaces() -> [IPAddress] {
        let devices: [NIONetworkDevice] = (try? System.enumerateDevices()) ?? []
        return devices.compactMap { $0.address?.ipAddress.flatMap { IPAddress($0) } }
    }

    package func uses(in family: IPFamily) -> PoolUses {
        let all: [Entry] = Array(entries.withLock { $0 }.values)
        var uses = PoolUses()
        uses.guarded = Set(all.flatMap(\.guarded).filter { $0.family == family })
        uses.exempt = Set(all.flatMap(\.exempt).filter { $0.family == family })
        for entry in all {
            let ports = entry.servicePorts.filter { $0.destination.address.family == family }
            if entry.isForIngress {
                uses.listeners.formUnion(ports)
            } else {
                uses.servicePorts.formUnion(ports)
            }
        }
        for port in listeners.withLock({ $0 }) {
            guard let address = port.address, uses.guarded.contains(address) else { continue }
            let destination = AddressPort(address, port.number)
            uses.listeners.insert(Frontend(port.isUDP ? .udp : .tcp, destination))
        }
        return uses
    }

    /// Replaces the ports that the ingress serves at Gateways' addresses.
    package func setListeners(_ ports: Set<HostPort>) {
        guard listeners.withLock({ $0 }) != ports else { return }
        listeners.withLock { $0 = ports }
        wakeup.signal()
    }

    /// Returns whether any has changed.
    package func observe(
        _ changes: [Change], onInterfaces: () -> [IPAddress] = PoolAddresses.onInterfaces
    ) -> Bool {
        var isChanged: Bool = false
        var present: [IPAddress]?
        for change in changes where change.kind == .service {
            let reference: ObjectReference = change.reference
            let old: Entry? = entries.withLock { $0[reference] }
            let new: Entry? = change.new.flatMap { service in
                Self.entry(of: service) { address in
                    if old?.guarded.contains(address) == true { return false }
                    present = present ?? onInterfaces()
                    return present?.contains(address) == true
                }
            }
            guard old != new else { continue }
            entries.withLock { $0[reference] = new }
            isChanged = true
        }
        if isChanged { wakeup.signal() }
        return isChanged
    }

    /// A pool may include a further address of this host by mistake. That is never announced, and
    /// its ports must stay open. `wasPresent` tells whether the host had one before the Service.
    private static func entry(of service: Object, wasPresent: (IPAddress) -> Bool) -> Entry? {
        var entry = Entry(isForIngress: IngressIdentity.isService(service))
        for record in ServiceAddress.all(of: service) {
            guard let address = record.address else { continue }
            entry.addresses.append(address)
            if record.state == .announced
                || record.state != .local && record.state != .inUse && !wasPresent(address)
            {
                entry.guarded.insert(address)
            }
            guard !ServiceAddress.isForGateway(service) else { continue }
            let ports: [CoreV1.ServicePort] = Array(CoreV1.Service(service).spec.ports)
            if record.state == .local || ports.count > listedPortsMax {
                entry.exempt.insert(address)
            } else if entry.guarded.contains(address) {
                for port in ports {
                    guard let transport = TransportProtocol(field: port.protocol),
                        let number = UInt16(port: port.port)
                    else { continue }
                    entry.servicePorts.insert(Frontend(transport, AddressPort(address, number)))
                }
            }
        }
        return entry.addresses.isEmpty ? nil : entry
    }
}
