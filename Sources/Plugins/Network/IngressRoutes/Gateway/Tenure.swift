import Documents
import GatewayKinds
import Objects

/// The listeners that the status of a Gateway or a ListenerSet reports as working. On the hosts'
/// addresses they come before those of other Gateways, whichever is older.
struct Tenure: Sendable, Equatable {
    /// By name.
    let listeners: Set<String>
    /// Whether the spec has changed since, so that they may be asking for something else.
    let isOutdated: Bool

    init(_ holder: Object) {
        let working: [JSON] = holder.status.items("listeners").prefix(64).filter { listener in
            listener.items("conditions").contains {
                $0["type"] == "Programmed" && $0["status"] == "True"
            }
        }
        listeners = Set(working.map { $0.text("name") })
        isOutdated = working.contains {
            GatewayAPI.condition("Programmed", in: $0, of: holder) == nil
        }
    }
}
