import Documents
import GatewayKinds
import Kinds
package import NetworkBudget
import Objects

extension ObjectTrimmer {
    /// Also keeps the annotations of ingress controllers.
    package static var forIngress: ObjectTrimmer {
        ObjectTrimmer(annotationPrefixes: AnnotationCatalog.prefixes) { object in
            switch object.kind {
            case .ingress: !AnnotationReader(object.annotations).lostRestrictions.isEmpty
            case GatewayAPI.backendTLSPolicy: true
            case GatewayAPI.httpRoute, GatewayAPI.grpcRoute:
                object.spec.items("rules").contains(where: RouteFilters.hasGuard)
            default: false
            }
        }
    }
}
