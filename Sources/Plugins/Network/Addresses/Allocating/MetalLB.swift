import AddressRecords
import Documents
import Objects
import Views

/// The annotations of MetalLB on a Service. `ServiceAddress.wishes` reads the chosen addresses.
enum MetalLB {
    /// The current prefix comes first, and wins.
    private static let prefixes: [String] = ["metallb.io/", "metallb.universe.tf/"]
    private static let warningsMax: Int = 8

    /// Services with the same key may share an address.
    static func sharingKey(of service: Object) -> String? {
        prefixes.compactMap { service.annotation($0 + "allow-shared-ip") }.first { !$0.isEmpty }
    }

    /// One for each annotation that has no effect.
    static func warnings(about service: Object) -> [String] {
        let all: [String] = CoreV1.Service(service).metadata.annotations.compactMap { key, value in
            guard let prefix = prefixes.first(where: { key.hasPrefix($0) }), !value.isEmpty,
                let cause = problem(with: key.dropFirst(prefix.count), value, of: service)
            else { return nil }
            return "annotation \(key) has no effect: \(cause)"
        }
        return Array(all.sorted().prefix(warningsMax))
    }

    private static func problem(with name: Substring, _ value: String, of service: Object)
        -> String?
    {
        switch name {
        // MetalLB writes this one itself, so it is in exported files.
        case "ip-allocated-from-pool": return nil
        case "address-pool": return "the cluster has at most one pool"
        case "allow-shared-ip":
            return ServiceAddress.isForProxy(service) ? AddressUse.proxyProblem : nil
        case "loadBalancerIPs":
            let listed: [String] = value.split { $0 == "," || $0.isWhitespace }.map(String.init)
            return listed == ServiceAddress.wishes(of: service)
                ? nil : "loadBalancerIP or another annotation chooses other addresses"
        default: return "it is unknown"
        }
    }
}
