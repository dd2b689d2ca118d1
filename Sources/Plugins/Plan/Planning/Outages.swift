import Documents
import Kinds
import ObjectCache
import Objects
import Sandbox

/// Finds the Services that lose all their ready pods, and the claims that are deleted.
struct Outages {
    /// By namespace and name of the Service.
    private var ready: [[String]: Int] = [:]
    private var served: Set<[String]> = []
    private var emptied: Set<[String]> = []
    /// The Services with ports, to which a slice without any is of no use.
    private var ported: Set<[String]> = []
    private var claims: [Object] = []

    mutating func begin(_ sandbox: Sandbox) {
        let services: [Object] = sandbox.all(.service).filter { $0.spec["ports"]?[0] != nil }
        ported = Set(services.map { [$0.namespace, $0.name] })
        claims = sandbox.all(.persistentVolumeClaim).filter {
            $0.status["phase"] == "Bound" && !$0.isBeingDeleted && $0.controllerOwner?.kind != "Pod"
        }
        for slice in sandbox.all(.endpointSlice) { count(slice, sign: 1) }
        served = Set(ready.filter { $0.value > 0 }.keys)
    }

    mutating func observe(_ batch: CacheBatch) {
        var touched: [[String]] = []
        for event in batch.events where event.kind == .endpointSlice {
            if let old: Object = event.old?.object { touched.append(count(old, sign: -1)) }
            if let new: Object = event.new?.object { count(new, sign: 1) }
        }
        for service in touched where ready[service] == 0 && served.contains(service) {
            emptied.insert(service)
        }
    }

    @discardableResult
    private mutating func count(_ slice: Object, sign: Int) -> [String] {
        let service: [String] = [slice.namespace, slice.label("kubernetes.io/service-name") ?? ""]
        if slice.json["ports"]?[0] == nil, ported.contains(service) { return service }
        let number: Int = (slice.json["endpoints"]?.elements ?? []).count {
            $0.path("conditions", "ready") != false
        }
        ready[service, default: 0] += sign * number
        return service
    }

    func warnings(_ sandbox: Sandbox) -> [JSON] {
        serviceWarnings(sandbox) + claims.compactMap { Self.warning(about: $0, sandbox) }
    }

    private static func warning(about claim: Object, _ sandbox: Sandbox) -> JSON? {
        let found: Object? = sandbox.object(claim.kind, claim.namespace, claim.name)
        let text: String =
            "persistentvolumeclaim/\(claim.name) in \(claim.namespace) is deleted, with its data "
            + "unless its volume is retained"
        guard let found, found.uid == claim.uid else { return claim.warning(text) }
        guard found.isBeingDeleted else { return nil }
        // Other finalizers belong to operators, which do not run.
        guard found.finalizers.contains("kubernetes.io/pvc-protection") else {
            return claim.warning(text)
        }
        var stuck: JSON = claim.warning(text + "; it stays Terminating while a pod uses it")
        stuck["settles"] = false
        return stuck
    }

    /// For the Services that still exist.
    private func serviceWarnings(_ sandbox: Sandbox) -> [JSON] {
        emptied.sorted { $0.lexicographicallyPrecedes($1) }.compactMap { (place: [String]) in
            let extent: String = ready[place] == 0 ? "" : " for a while"
            return sandbox.object(.service, place[0], place[1])?.warning(
                "service/\(place[1]) in \(place[0]) loses all its ready pods\(extent)")
        }
    }
}

extension Object {
    /// A sentence for those who may read this object.
    func warning(_ message: String) -> JSON {
        [
            "resource": .string(kind.qualifiedPlural), "namespace": .string(namespace),
            "name": .string(name), "uid": .string(uid), "message": .string(message),
        ]
    }
}
