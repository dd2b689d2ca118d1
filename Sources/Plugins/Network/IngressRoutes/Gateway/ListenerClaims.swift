import Basics
import Reconciling

/// What Gateways have taken on one set of addresses. Pure.
///
/// The most specific listener gets a request, so a listener takes requests from any other whose
/// hostname covers its own. Only those of one Gateway and its ListenerSets may do that.
struct ListenerClaims {
    /// A hostname, spelled so that it is a prefix of exactly those that it covers.
    private struct Domain {
        let stem: Bytes
        let gateway: ObjectReference

        init(_ name: String, of gateway: ObjectReference) {
            let isWide: Bool = name.isEmpty || name.hasPrefix("*.")
            stem = isWide ? name.utf8.dropFirst().reversed() : name.utf8.reversed() + [0xff]
            self.gateway = gateway
        }
    }

    private struct Port {
        package let use: PortUse
        /// Sorted. A hostname that another one covers is left out: it has the same Gateway.
        var domains: [Domain] = []

        /// The one that covers this domain, or else those that it covers.
        func overlap(with domain: Domain) -> Range<Int> {
            var (start, end): (Int, Int) = (0, domains.count)
            while start < end {
                let middle: Int = (start + end) / 2
                if domains[middle].stem.lexicographicallyPrecedes(domain.stem) {
                    start = middle + 1
                } else {
                    end = middle
                }
            }
            if start > 0, domain.stem.starts(with: domains[start - 1].stem) {
                return start - 1..<start
            }
            return start..<domains[start...].prefix { $0.stem.starts(with: domain.stem) }.endIndex
        }

        mutating func add(_ domain: Domain) {
            let range: Range<Int> = overlap(with: domain)
            if domains[range].first?.stem.count ?? .max > domain.stem.count {
                domains.replaceSubrange(range, with: [domain])
            }
        }
    }

    private var ports: [ListenerPort: Port] = [:]
    private var keys: Set<ListenerKey> = []

    /// Why the listener cannot be served beside the earlier ones.
    func conflict(_ listener: CompiledListener, of gateway: ObjectReference) -> Fault? {
        let key: ListenerKey = listener.key
        if let fault = conflictWithOthers(listener, of: gateway) { return fault }
        if let use = ports[key.transportPort]?.use, use != listener.mode?.use {
            return Self.protocolConflict(on: key.port)
        }
        return keys.contains(key)
            ? Fault("HostnameConflict", "an older listener has this port and hostname") : nil
    }

    /// The same, if the cause is another Gateway.
    func conflictWithOthers(_ listener: CompiledListener, of gateway: ObjectReference) -> Fault? {
        let key: ListenerKey = listener.key
        guard let port = ports[key.transportPort] else { return nil }
        let isOfSameUse: Bool = port.use == listener.mode?.use
        let rivals: Range<Int> =
            isOfSameUse
            ? port.overlap(with: Domain(key.hostname, of: gateway)) : port.domains.indices
        guard let other = port.domains[rivals].first(where: { $0.gateway != gateway })?.gateway
        else { return nil }
        guard isOfSameUse else { return Self.protocolConflict(on: key.port) }
        let name: String =
            other.namespace == listener.namespace
            ? "the Gateway \(other.name)" : "a Gateway in another namespace"
        return Fault(
            "HostnameConflict", "\(name) already has an overlapping hostname on port \(key.port)")
    }

    /// The listener must have no conflict.
    mutating func add(_ listener: CompiledListener, of gateway: ObjectReference) {
        guard let use = listener.mode?.use else { return }
        keys.insert(listener.key)
        ports[listener.key.transportPort, default: Port(use: use)].add(
            Domain(listener.key.hostname, of: gateway))
    }

    static func protocolConflict(on port: Int) -> Fault {
        Fault("ProtocolConflict", "port \(port) is used with another protocol")
    }
}
