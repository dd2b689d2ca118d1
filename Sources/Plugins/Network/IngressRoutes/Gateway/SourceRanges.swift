import Documents
import Objects

/// A LoadBalancer's restriction of its clients. Listeners cannot enforce one, so a Gateway is
/// refused while it or its Service has one.
enum SourceRanges {
    static let refusal: Fault = Fault(
        "Invalid",
        "source ranges are not enforced for Gateways: remove \(annotation) and its Service's"
            + " loadBalancerSourceRanges")

    private static let annotation: String = "service.beta.kubernetes.io/load-balancer-source-ranges"

    static func restrict(gateway: Object) -> Bool {
        restrict(gateway.spec.path("infrastructure", "annotations", annotation)?.stringValue)
    }

    static func restrict(service: Object) -> Bool {
        let listed: [String] = service.spec.texts("loadBalancerSourceRanges")
        return restrict(
            listed.isEmpty ? service.annotation(annotation) : listed.joined(separator: ","))
    }

    private static func restrict(_ list: String?) -> Bool {
        let ranges: [Substring] = (list ?? "").split { $0 == "," || $0.isWhitespace }
        return !ranges.isEmpty && !ranges.contains("0.0.0.0/0")
    }
}
