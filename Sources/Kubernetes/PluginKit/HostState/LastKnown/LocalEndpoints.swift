import Basics
import Kinds
import Objects
package import Store
import Views

/// Corrects the endpoints of one node by its agent's records, while no controller can.
package struct LocalEndpoints {
    private let node: String
    private let records: [String: PodRecord]
    private let services: [Bytes: KeyValue]

    package init(node: String, records: [PodRecord], services: [KeyValue]) {
        self.node = node
        // By name, because a static pod and its mirror have different uids.
        self.records = Dictionary(records.map { ("\($0.pod.namespace)/\($0.pod.name)", $0) }) {
            first, _ in first
        }
        self.services = Dictionary(services.map { ($0.key, $0) }) { first, _ in first }
    }

    /// The EndpointSlice with its local pods at their present addresses and readiness.
    package func corrected(_ stored: KeyValue) -> KeyValue {
        guard var object = try? Object.decode(stored, as: .endpointSlice) else { return stored }
        var slice = DiscoveryV1.EndpointSlice(object)
        guard let family = IPFamily(rawValue: slice.addressType),
            slice.endpoints.contains(where: isLocal)
        else {
            return stored
        }
        let key: Bytes = ResourceKind.service.key(
            namespace: object.namespace, name: object.label("kubernetes.io/service-name") ?? "")
        let service: Object? = services[key].flatMap { try? Object.decode($0, as: .service) }
        let listsAll: Bool =
            service.map { CoreV1.Service($0).spec.publishNotReadyAddresses } == true
        slice.endpoints = slice.endpoints.compactMap { (old) -> DiscoveryV1.Endpoint? in
            guard isLocal(old) else { return old }
            guard let record = records["\(object.namespace)/\(old.targetRef.name)"],
                let address = record.addresses.first(where: { $0.family == family })
            else {
                return nil
            }
            var endpoint: DiscoveryV1.Endpoint = old
            endpoint.addresses = [address.description]
            endpoint.conditions.serving = record.isReady
            endpoint.conditions.ready =
                listsAll || record.isReady && old.conditions.terminating != true
            return endpoint
        }
        object.json = slice.json
        var result: KeyValue = stored
        result.value = object.encodeStored()
        return result
    }

    private func isLocal(_ endpoint: DiscoveryV1.Endpoint) -> Bool {
        endpoint.nodeName == node && endpoint.targetRef.kind == "Pod"
    }
}
