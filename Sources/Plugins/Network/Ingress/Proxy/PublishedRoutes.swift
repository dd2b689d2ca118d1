import Basics
import IngressRoutes
import Synchronization

/// The newest routes, for all event loops. Once one loop has read a change, every other finds it,
/// so a client never meets older routes on its next connection.
final class PublishedRoutes: Sendable {
    private struct Tables {
        var ingresses: Router = Router()
        var gateways: GatewayRouter = GatewayRouter()
    }

    private let tables: Locked<Tables> = Locked(Tables())
    /// Changes only under the lock, and spares readers that lock while nothing is new.
    private let version: Atomic<UInt64> = Atomic(0)

    func publish(_ ingresses: Router) { change { $0.ingresses = ingresses } }
    func publish(_ gateways: GatewayRouter) { change { $0.gateways = gateways } }

    /// Nil if `known` is the newest version. Version 0 has no routes.
    func newer(than known: UInt64) -> (routes: Routes, version: UInt64)? {
        guard version.load(ordering: .acquiring) != known else { return nil }
        return tables.withLock {
            let routes = Routes(ingresses: $0.ingresses, gateways: $0.gateways)
            return (routes, version.load(ordering: .relaxed))
        }
    }

    private func change(_ edit: (inout Tables) -> Void) {
        tables.withLock {
            edit(&$0)
            version.wrappingAdd(1, ordering: .releasing)
        }
    }
}
