public import Basics
import Kinds
public import ObjectCache
public import Objects
public import Reconciling
import Views

/// Copies the Endpoints object of a Service without a selector into EndpointSlices.
///
/// Programs such as Patroni renew a lock in its annotations every few seconds. Each write of a
/// slice reaches every host, so a change of the annotations alone is copied at a limited rate.
public struct EndpointsMirror: Reconciler {
    public let component: String = "endpointslice-mirroring-controller"

    private static let sliceManager: String = "endpointslicemirroring-controller.k8s.io"
    private static let addressesMax: Int = 1000
    private static let uncopiedAnnotations: Set<String> = [
        "kubectl.kubernetes.io/last-applied-configuration",
        "endpoints.kubernetes.io/last-change-trigger-time",
    ]

    private static let annotationPauseMilliseconds: UInt64 = 30_000

    /// For each Service, the time until which a change of the annotations alone has to wait.
    private var pausedUntil: [ObjectReference: MonotonicTime] = [:]

    public init() {}

    public var indexes: [ResourceKind: [ObjectIndex]] { [.endpointSlice: [.label]] }

    public var observedKinds: [ResourceKind]? { [.service, .endpoints, .endpointSlice] }

    public mutating func observe(
        _ change: Change, in view: borrowing ClusterView, now: WallTime, dirty: inout DirtyKeys
    ) {
        for key in change.services { dirty.mark(key) }
    }

    public mutating func reconcile(
        _ key: ObjectReference, _ context: inout ReconcileContext
    ) -> Plan {
        var plan = Plan()
        guard let service = context.view[key], CoreV1.Service(service).spec.selector.isEmpty,
            let source = context.view.object(.endpoints, key.namespace, key.name),
            source.label(ServiceLabels.skipMirror) != "true",
            source.annotation("control-plane.alpha.kubernetes.io/leader") == nil
        else {
            pausedUntil[key] = nil
            for slice in SlicePacker.slices(of: key, manager: Self.sliceManager, in: context.view) {
                plan.delete(slice, now: context.now)
            }
            return plan
        }
        var packer = SlicePacker(
            owner: source, manager: Self.sliceManager, capacity: Self.addressesMax)
        var skipped: Int = 0
        for subset in CoreV1.Endpoints(source).subsets {
            let ready: [CoreV1.EndpointAddress] = subset.addresses
            let all: [CoreV1.EndpointAddress] = ready + subset.notReadyAddresses
            skipped += max(0, all.count - Self.addressesMax)
            for (index, entry) in all.prefix(Self.addressesMax).enumerated() {
                guard let address = IPAddress(entry.ip) else { continue }
                var endpoint = DiscoveryV1.Endpoint()
                endpoint.addresses = [address.description]
                endpoint.conditions.ready = index < ready.count
                endpoint.hostname = entry.hostname.isEmpty ? nil : entry.hostname
                endpoint.targetRef = entry.targetRef
                endpoint.nodeName = entry.nodeName
                packer.add(endpoint, ports: subset.ports, isIPv6: address.isIPv6)
            }
        }
        var withoutAnnotations = Plan()
        packer.write(to: &withoutAnnotations, &context)
        let uptime: MonotonicTime = context.view.uptime
        if withoutAnnotations.isEmpty, let end: MonotonicTime = pausedUntil[key] {
            guard plan.isDue(end, uptime: uptime) else { return plan }
            pausedUntil[key] = nil
        }
        packer.annotations = source.annotations.filter {
            !Self.uncopiedAnnotations.contains($0.key)
        }
        packer.write(to: &plan, &context)
        if withoutAnnotations.isEmpty, !plan.isEmpty {
            pausedUntil[key] = uptime.advanced(milliseconds: Self.annotationPauseMilliseconds)
        }
        if skipped > 0, !plan.isEmpty {
            let message: String =
                "\(skipped) addresses were not mirrored; the limit is \(Self.addressesMax) a subset"
            plan.record(EventRecord(.warning, "TooManyAddressesToMirror", message, about: source))
        }
        return plan
    }
}
