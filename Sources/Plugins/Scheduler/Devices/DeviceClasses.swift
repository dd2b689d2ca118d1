import Basics
import Documents
import Objects

/// The extended resources that DeviceClasses stand for.
struct DeviceClasses: Sendable, Equatable {
    private static let implicitPrefix: String = "deviceclass.resource.kubernetes.io/"

    /// The class's name by the resource's.
    private var names: [String: String] = [:]

    /// Of several classes with one `extendedResourceName`, the newest has it.
    init(_ classes: [Object] = []) {
        func created(_ object: Object) -> Int64 { object.creationTimestamp?.seconds ?? 0 }
        for one in classes.sorted(by: { (created($0), $1.name) < (created($1), $0.name) }) {
            names[Self.implicitPrefix + one.name] = one.name
            if let name = one.spec["extendedResourceName"]?.stringValue { names[name] = one.name }
        }
    }

    func backs(_ resource: String) -> Bool { names[resource] != nil }

    /// The classes of the requested resources that the node does not offer itself, by resource.
    func needed(for requests: Resources, on node: NodeState) -> [String: String] {
        var needed: [String: String] = [:]
        for amount in requests.extended where node.allocatable.amount(amount.name) <= 0 {
            needed[amount.name] = names[amount.name]
        }
        return needed
    }
}
