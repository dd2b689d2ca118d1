import Basics
import Documents
import Kinds
import ObjectCache
import Objects
import Reconciling
import Views

/// A pod that a Service selects, as Endpoints and EndpointSlices list it.
struct ServiceMember {
    let address: IPAddress
    let ports: [CoreV1.EndpointPort]
    var endpoint: DiscoveryV1.Endpoint

    /// Nil for a pod that has ended or has no address of the family.
    init?(_ object: Object, service: CoreV1.Service, isIPv6: Bool, view: borrowing ClusterView) {
        let pod = CoreV1.Pod(object)
        let texts: [String] = pod.status.podIPs.map(\.ip) + [pod.status.podIP]
        let addresses: [IPAddress] = texts.compactMap { IPAddress($0) }
        // A host-network pod has 127.0.0.1 on a node without a network, which no slice may hold.
        guard !object.podHasEnded, let address = addresses.first(where: { $0.isIPv6 == isIPv6 }),
            !(address.isLoopback && pod.spec.hostNetwork)
        else { return nil }
        self.address = address
        ports = service.spec.ports.compactMap { Self.resolve($0, in: pod) }

        var endpoint = DiscoveryV1.Endpoint()
        endpoint.addresses = [address.description]
        let isReady: Bool =
            (object.podIsReady || ClusterMutant.isOn(.endpointsIgnoreReadiness))
            && !object.isBeingDeleted
        endpoint.conditions.ready = isReady || service.spec.publishNotReadyAddresses
        endpoint.conditions.serving = object.podIsReady
        endpoint.conditions.terminating = object.isBeingDeleted
        if !pod.spec.hostname.isEmpty, pod.spec.subdomain == service.metadata.name {
            endpoint.hostname = pod.spec.hostname
        }
        endpoint.targetRef.kind = "Pod"
        endpoint.targetRef.namespace = object.namespace
        endpoint.targetRef.name = object.name
        endpoint.targetRef.uid = object.uid
        if !pod.spec.nodeName.isEmpty {
            endpoint.nodeName = pod.spec.nodeName
            let labels: JSON? = view.entry(
                ObjectReference(.node, namespace: "", name: pod.spec.nodeName))?.labels
            endpoint.zone = labels?[ServiceLabels.zone]?.stringValue
        }
        if let distribution = service.spec.trafficDistribution, endpoint.conditions.ready == true {
            if let zone = endpoint.zone, !zone.isEmpty {
                endpoint.hints.forZones = [DiscoveryV1.ForZone(["name": .string(zone)])]
            }
            if distribution == "PreferSameNode", let node = endpoint.nodeName {
                endpoint.hints.forNodes = [DiscoveryV1.ForNode(["name": .string(node)])]
            }
        }
        self.endpoint = endpoint
    }

    /// Nil when the target is a name that the pod does not declare.
    private static func resolve(
        _ port: CoreV1.ServicePort, in pod: CoreV1.Pod
    ) -> CoreV1.EndpointPort? {
        var number: Int64 = port.targetPort?.intValue ?? port.port
        if let name = port.targetPort?.stringValue {
            let sidecars: [CoreV1.Container] = pod.spec.initContainers.filter {
                $0.restartPolicy == "Always"
            }
            let declared: [CoreV1.ContainerPort] = (pod.spec.containers + sidecars).flatMap(\.ports)
            guard
                let match = declared.first(where: {
                    $0.name == name && $0.protocol == port.protocol
                })
            else { return nil }
            number = match.containerPort
        }
        var resolved = CoreV1.EndpointPort()
        resolved.name = port.name
        resolved.port = number
        resolved.protocol = port.protocol
        resolved.appProtocol = port.appProtocol
        return resolved
    }
}
