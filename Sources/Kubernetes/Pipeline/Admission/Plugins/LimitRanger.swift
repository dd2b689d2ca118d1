import Documents
import Kinds
import Objects
import Pipeline
import PodRules
import Views

/// Applies the defaults and bounds of a namespace's LimitRanges to pods and claims.
struct LimitRanger: MutatingAdmission, ValidatingAdmission {
    func handles(_ request: AdmissionRequest) -> Bool {
        if request.creates(.pod) || request.subresource == .resize { return true }
        guard request.writes(.persistentVolumeClaim) else { return false }
        let before: Quantity? = request.old.map { CoreV1.PersistentVolumeClaim($0).requestedSize }
        return before != CoreV1.PersistentVolumeClaim(request.object).requestedSize
    }

    func mutate(
        _ request: inout AdmissionRequest, _ session: AdmissionSession
    ) async throws(APIError) {
        guard request.creates(.pod) else { return }
        var pod = CoreV1.Pod(request.object)
        var notes: [String] = []
        for item in try await items(request, session) where item.type == "Container" {
            let initNames: Set<String> = Set(pod.spec.initContainers.map(\.name))
            pod.spec.updateContainers { container in
                let role = initNames.contains(container.name) ? "init container" : "container"
                if let names = fill(&container.resources.requests, from: item.defaultRequest) {
                    notes.append("\(names) request for \(role) \(container.name)")
                }
                if let names = fill(&container.resources.limits, from: item.default) {
                    notes.append("\(names) limit for \(role) \(container.name)")
                }
            }
        }
        guard !notes.isEmpty else { return }
        pod.metadata.annotations["kubernetes.io/limit-ranger"] =
            "LimitRanger plugin set: " + notes.joined(separator: "; ")
        request.object = pod.json
    }

    func validate(_ request: AdmissionRequest, _ session: AdmissionSession) async throws(APIError) {
        var faults: [String] = []
        let spec: CoreV1.PodSpec = CoreV1.Pod(request.object).spec
        for item in try await items(request, session) {
            if item.type == request.kind.kind, request.kind == .pod {
                let whole = PodResources(spec)
                faults += check(
                    item, whole.withoutOverhead(.requests), whole.withoutOverhead(.limits))
            } else if item.type == request.kind.kind {
                let claim = CoreV1.PersistentVolumeClaim(request.object)
                let requests: ResourceList = quantities(claim.spec.resources.requests)
                faults += check(item, requests, requests)
            } else if item.type == "Container" {
                for container in spec.containers + spec.initContainers {
                    let resources: CoreV1.ResourceRequirements = container.resources
                    faults += check(
                        item, quantities(resources.requests), quantities(resources.limits))
                }
            }
        }
        var seen: Set<String> = []
        faults = faults.filter { seen.insert($0).inserted }
        guard let first: String = faults.first else { return }
        throw request.forbidden(faults.count == 1 ? first : "[\(faults.joined(separator: ", "))]")
    }

    private func items(
        _ request: AdmissionRequest, _ session: AdmissionSession
    ) async throws(APIError) -> [CoreV1.LimitRangeItem] {
        try await session.settings(.limitRange, namespace: request.namespace)
            .flatMap { CoreV1.LimitRange($0).spec.limits }
    }

    /// Returns the names that were missing, or nil.
    private func fill(_ list: inout JSONObject, from defaults: JSONObject) -> String? {
        let missing: [String] = defaults.keys.filter { list[$0] == nil }.sorted()
        for name in missing { list[name] = defaults[name] }
        return missing.isEmpty ? nil : missing.joined(separator: ", ")
    }

    private func check(
        _ item: CoreV1.LimitRangeItem, _ requests: ResourceList, _ limits: ResourceList
    ) -> [String] {
        var faults: [String] = []
        for (name, bound) in quantities(item.min) {
            let rule = "minimum \(name) usage per \(item.type) is \(bound)"
            guard let request = requests[name] else {
                faults.append("\(rule).  No request is specified")
                continue
            }
            if request < bound {
                faults.append("\(rule), but request is \(request)")
            } else if let limit = limits[name], limit < bound {
                faults.append("\(rule), but limit is \(limit)")
            }
        }
        for (name, bound) in quantities(item.max) {
            let rule = "maximum \(name) usage per \(item.type) is \(bound)"
            // A claim has only requests.
            let side: String = item.type == "PersistentVolumeClaim" ? "request" : "limit"
            guard let limit = limits[name] else {
                faults.append("\(rule).  No \(side) is specified")
                continue
            }
            if limit > bound {
                faults.append("\(rule), but \(side) is \(limit)")
            } else if let request = requests[name], request > bound {
                faults.append("\(rule), but request is \(request)")
            }
        }
        for (name, bound) in quantities(item.maxLimitRequestRatio) {
            let rule = "\(name) max limit to request ratio per \(item.type) is \(bound)"
            guard let request = requests[name], let limit = limits[name], !request.isZero,
                !limit.isZero
            else {
                let side: String = requests[name]?.isZero == false ? "limit" : "request"
                faults.append("\(rule), but no \(side) is specified or \(side) is 0")
                continue
            }
            let allowed = Int128(request.milliValue) * Int128(bound.milliValue)
            if Int128(limit.milliValue) * 1000 > allowed {
                let millionths =
                    Int128(limit.milliValue) * 1_000_000 / Int128(max(request.milliValue, 1))
                let fraction: Substring = String(1_000_000 + millionths % 1_000_000).dropFirst()
                faults.append(
                    "\(rule), but provided ratio is \(millionths / 1_000_000).\(fraction)")
            }
        }
        return faults.sorted()
    }
}
