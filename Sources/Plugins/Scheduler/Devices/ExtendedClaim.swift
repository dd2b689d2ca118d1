import Documents
import Kinds
import Objects

/// The ResourceClaim that stands for a pod's extended resources on a node without their device
/// plugins, and which container gets which of its requests.
struct ExtendedClaim: Sendable {
    private struct Request {
        let name: String
        var count: Int64
    }

    private(set) var requests: [JSON] = []
    private var mappings: [JSON] = []
    private let pod: Object

    /// `classes` has the DeviceClass's name for each resource that the claim is to cover.
    init(_ pod: Object, classes: [String: String]) {
        self.pod = pod
        for (resource, deviceClass) in classes.sorted(by: { $0.key < $1.key }) {
            for request in share(resource) {
                let exactly: JSON = [
                    "deviceClassName": .string(deviceClass), "allocationMode": "ExactCount",
                    "count": .integer(request.count),
                ]
                requests.append(["name": .string(request.name), "exactly": exactly])
            }
        }
    }

    /// The same for every attempt, so that a pod never has two.
    static func name(for pod: Object) -> String {
        var stem: Substring = pod.name.prefix(38)
        while stem.last == "." { stem.removeLast() }
        return "\(stem)-extended-resources-\(pod.uid.suffix(5))"
    }

    /// Not yet prepared for storing.
    var object: Object {
        var claim = Object(
            kind: .resourceClaim,
            json: ["apiVersion": "resource.k8s.io/v1", "kind": "ResourceClaim"])
        claim.metadata["name"] = .string(Self.name(for: pod))
        claim.setAnnotation(DeviceClaims.extendedAnnotation, "true")
        var owner = OwnerReference(controller: pod)
        owner.blocksOwnerDeletion = false
        claim.ownerReferences = [owner]
        claim.spec = ["devices": ["requests": .array(requests)]]
        return claim
    }

    /// The pod's `status.extendedResourceClaimStatus`; nil if it needs no claim.
    var status: JSON? {
        guard !requests.isEmpty else { return nil }
        return [
            "requestMappings": .array(mappings), "resourceClaimName": .string(Self.name(for: pod)),
        ]
    }

    /// Whether a stored claim asks for the same devices. A webhook may have added to it.
    func isMet(by claim: Object) -> Bool {
        func outline(_ request: JSON) -> [JSON?] {
            let exactly: JSON? = request["exactly"]
            return [request["name"], exactly?["deviceClassName"], exactly?["count"]]
        }
        let stored: [JSON] = claim.spec.path("devices", "requests")?.elements ?? []
        return stored.map(outline) == requests.map(outline)
    }

    /// A container that keeps running has its own devices. An init container that ends borrows
    /// those of later containers, and all such init containers share one request for the rest.
    private mutating func share(_ resource: String) -> [Request] {
        let initial: [JSON] = pod.spec["initContainers"]?.elements ?? []
        let containers: [JSON] = initial + (pod.spec["containers"]?.elements ?? [])
        var lasting: [Request] = []
        var spare: Request?
        var granted: [(container: JSON, requests: [String])] = []
        for (index, container) in containers.enumerated().reversed() {
            let wanted = container.path("resources", "requests")?.objectValue ?? JSONObject()
            var missing: Int64 = Quantity(wanted[resource])?.value ?? 0
            guard missing > 0 else { continue }
            let place: Int = wanted.keys.count { $0 < resource }
            let own: String = "container-\(index)-request-\(place)"
            guard index < initial.count, container["restartPolicy"] != "Always" else {
                lasting.insert(Request(name: own, count: missing), at: 0)
                granted.append((container, [own]))
                continue
            }
            var names: [String] = []
            for request in lasting where missing > 0 {
                names.append(request.name)
                missing -= request.count
            }
            if missing > 0 {
                let rest = Request(name: spare?.name ?? own, count: max(spare?.count ?? 0, missing))
                names.append(rest.name)
                spare = rest
            }
            granted.append((container, names))
        }
        for (container, names) in granted.reversed() {
            mappings += names.map { name -> JSON in
                [
                    "containerName": container["name"] ?? "", "resourceName": .string(resource),
                    "requestName": .string(name),
                ]
            }
        }
        return (spare.map { [$0] } ?? []) + lasting
    }
}
