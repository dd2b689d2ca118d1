import CEL
import Documents
import Kinds
import Objects
import Reconciling

/// A request of a ResourceClaim, with its selectors compiled.
struct DeviceRequest: Sendable {
    /// The request itself, or one of its alternatives.
    struct Option: Sendable {
        /// As in the allocation: `REQUEST` or `REQUEST/ALTERNATIVE`.
        let name: String
        let json: JSON
        let deviceClass: Object
        let selectors: [DeviceSelectors]

        /// Nil for all devices that match.
        var count: Int? {
            json["allocationMode"] == "All" ? nil : Int(clamping: json["count"]?.intValue ?? 1)
        }

        var isAdmin: Bool { json["adminAccess"] == true }
        var tolerations: [JSON] { json["tolerations"]?.elements ?? [] }

        /// Whether a constraint or a configuration of the claim applies to it.
        func isCovered(by entry: JSON) -> Bool {
            let names: [String] = entry["requests"]?.elements.compactMap(\.stringValue) ?? []
            return names.isEmpty || names.contains { name == $0 || name.hasPrefix($0 + "/") }
        }
    }

    let claim: Object
    /// In the order of preference.
    private(set) var options: [Option] = []
    /// The length of all selectors.
    private(set) var selectorBytes: Int = 0

    init(_ request: JSON, of claim: Object, _ cache: SelectorCache, _ view: ClusterView)
        throws(Refusal)
    {
        self.claim = claim
        let own: String = request["name"]?.stringValue ?? ""
        for json in request["firstAvailable"]?.arrayValue ?? [request["exactly"] ?? [:]] {
            let name: String = json["name"]?.stringValue.map { "\(own)/\($0)" } ?? own
            let className: String = json["deviceClassName"]?.stringValue ?? ""
            guard let deviceClass: Object = view.object(.deviceClass, "", className) else {
                throw .final("request \(name): device class \(className) does not exist")
            }
            var selectors: [DeviceSelectors] = []
            for holder in [deviceClass.spec, json] {
                let list: [JSON] = holder["selectors"]?.elements ?? []
                selectorBytes += SelectorCache.bytes(of: list)
                do {
                    selectors.append(try cache.compile(list))
                } catch {
                    throw .final("request \(name): \(error)")
                }
            }
            options.append(
                Option(name: name, json: json, deviceClass: deviceClass, selectors: selectors))
        }
    }
}
