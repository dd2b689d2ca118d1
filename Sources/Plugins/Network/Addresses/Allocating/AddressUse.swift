import AddressRecords
import Documents
import Objects
import Reconciling
import Views

/// The Services that have one address. They have the same sharing key and different ports, and
/// every host that can serve one of them can serve all.
struct AddressUse {
    static let proxyProblem: String = "a Gateway or the ingress shares no address"

    /// That of the first Service. A newcomer starts from it, so that all tell hosts the same.
    let record: ServiceAddress
    let sharingKey: String?
    private let first: Object
    private var services: Set<ObjectReference> = []
    private var ports: Set<String> = []

    init(_ record: ServiceAddress, by service: Object) {
        self.record = record.kept(because: nil)
        sharingKey = MetalLB.sharingKey(of: service)
        first = service
        add(service)
    }

    func includes(_ service: Object) -> Bool { services.contains(ObjectReference(service)) }

    mutating func add(_ service: Object) {
        services.insert(ObjectReference(service))
        if sharingKey != nil { ports.formUnion(Self.ports(of: service)) }
    }

    /// Why the Service cannot have the address too, as the rest of a sentence about the address.
    /// The others may be of another tenant, so they are not named.
    func problem(adding service: Object) -> String? {
        if includes(service) { return nil }
        let start: String = "belongs to another Service"
        guard let key = MetalLB.sharingKey(of: service) else { return start }
        guard key == sharingKey else { return start + " without this key in allow-shared-ip" }
        if [first, service].contains(where: ServiceAddress.isForProxy) {
            return "\(start), and \(Self.proxyProblem)"
        }
        if let port = Self.ports(of: service).first(where: ports.contains) {
            return "\(start) that has the port \(port)"
        }
        guard Eligibility.needsEndpoint(first) == Eligibility.needsEndpoint(service) else {
            return start + " with another externalTrafficPolicy"
        }
        let selector: [String: String] = CoreV1.Service(service).spec.selector
        let hasSamePods: Bool =
            first.namespace == service.namespace && !selector.isEmpty
            && selector == CoreV1.Service(first).spec.selector
        return hasSamePods || !Eligibility.needsEndpoint(service)
            ? nil : start + ", and the policy Local needs both to select the same pods"
    }

    private static func ports(of service: Object) -> [String] {
        CoreV1.Service(service).spec.ports.map { "\($0.port)/\($0.protocol)" }
    }
}
