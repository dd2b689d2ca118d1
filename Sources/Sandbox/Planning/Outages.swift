import Documents
import Kinds
import ObjectCache
import Objects
import Sandbox

/// Follows EndpointSlices, to find the Services that lose all their ready pods.
struct Outages {
    /// By namespace and name of the Service.
    private var ready: [[String]: Int] = [:]
    private var served: Set<[String]> = []
    private var emptied: Set<[String]> = []

    mutating func begin(_ sandbox: Sandbox) {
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
        let number: Int = (slice.json["endpoints"]?.elements ?? []).count {
            $0.path("conditions", "ready") != false
        }
        ready[service, default: 0] += sign * number
        return service
    }

    /// For the Services that still exist.
    func warnings(_ sandbox: Sandbox) -> [JSON] {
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
