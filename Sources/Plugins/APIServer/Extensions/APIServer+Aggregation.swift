import Basics
import Documents
import HTTP
import Kinds
import ObjectCache
import Objects
import Pipeline
import Views

extension APIServer {
    struct AggregatedRoute: Sendable {
        let api: AggregatedAPI
        let monitor: Task<Void, Never>
        /// The stored status, which another server may have written since this one's last probe.
        var isReportedAvailable: Bool = false {
            didSet { if oldValue, !isReportedAvailable { outages += 1 } }
        }
        var outages: Int = 0

        var isAvailable: Bool {
            isReportedAvailable || api.health.withLock { $0.condition?.isTrue == true }
        }

        /// The built-in metrics API stands in while its replacement is down.
        var isBypassed: Bool {
            api.spec.group == UsageKinds.group && api.spec.version == UsageKinds.pod.version
                && !isAvailable
        }
    }

    /// The API that serves this request instead of this server. Throws 503 if it is down.
    func aggregatedAPI(for info: RequestInfo) throws(APIError) -> AggregatedAPI? {
        let routes: [String: AggregatedRoute] = aggregated.withLock { $0 }
        if routes.isEmpty { return nil }
        var path: String = "apis/\(info.group)/\(info.version)"
        if info.target == .path {
            let openAPI: String = "/openapi/v3/"
            path = String(info.path.dropFirst(info.path.hasPrefix(openAPI) ? openAPI.count : 1))
        }
        guard let route: AggregatedRoute = routes[path], !route.isBypassed else { return nil }
        if route.isAvailable { return route.api }
        let condition: StatusCondition? = route.api.health.withLock { $0.condition }
        throw .serviceUnavailable(
            "APIService \(route.api.name) is unavailable: "
                + (condition?.message ?? "no answer yet")
        )
    }

    /// Discovery and OpenAPI, with the aggregated APIs. It never waits for one of them.
    func discovery(_ info: RequestInfo, _ query: QueryParameters, _ headers: HTTPHeaders)
        async throws(APIError) -> APIResponse
    {
        let apis: [AggregatedDiscovery.API] = aggregated.withLock { $0 }
            .sorted { $0.key < $1.key }.filter { !$0.value.isBypassed }
            .map { AggregatedDiscovery.API($0.value.api) }
        return try await documents.respond(
            info, query, headers, with: AggregatedDiscovery(apis: apis))
    }

    /// Routes by these APIServices from now on.
    func aggregate(_ services: [Object]) {
        var old: [String: AggregatedRoute] = aggregated.withLock { $0 }
        var new: [String: AggregatedRoute] = [:]
        for object in services {
            let service = APIRegistrationV1.APIService(object)
            guard service.spec.service.exists else { continue }
            let api = AggregatedAPI(
                service.spec, backends: backends, frontProxy: options.frontProxy)
            if old[api.path]?.api.spec.json == service.spec.json {
                new[api.path] = old.removeValue(forKey: api.path)
            } else {
                if let known = old[api.path]?.api.health.withLock({ $0 }) {
                    api.health.withLock { $0 = known }
                }
                new[api.path] = AggregatedRoute(api: api, monitor: Task { await self.monitor(api) })
            }
            new[api.path]?.isReportedAvailable = service.status.conditions.contains {
                $0.type == "Available" && $0.status == "True"
            }
        }
        aggregated.withLock { [new] in $0 = new }
        for route in old.values { route.monitor.cancel() }
    }

    /// A write that fails is repeated after the next probe.
    private func monitor(_ api: AggregatedAPI) async {
        var failures: Int = 0
        while !Task.isCancelled {
            let condition: StatusCondition = await api.probe(
                BackendResolver(cache: cache, tunnels: tunnels))
            if let stored = try? await cache.object(.apiService, namespace: "", name: api.name)?
                .object,
                !Task.isCancelled
            {
                try? await commit([.replace(stored, with: condition.set(in: stored.json))])
            }
            failures = condition.isTrue ? 0 : failures + 1
            if failures % 10 == 1 { try? await options.frontProxy?.publish(through: service) }
            try? await Task.sleep(for: .seconds((1...60).contains(failures) ? 1 : 5))
        }
    }
}
