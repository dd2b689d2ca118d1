import HTTP
import PortRoutes

/// The requests that the dashboard's pages make beside those of the Kubernetes API.
enum DashboardCall: String {
    case makeLink = "POST /dashboard/api/links"
    case redeemLink = "POST /dashboard/api/session"
    case signOut = "DELETE /dashboard/api/session"
    case providerSettings = "GET /dashboard/api/provider"
    case redeemGrant = "POST /dashboard/api/provider"
    case clusterName = "GET /dashboard/api/cluster"
    case storeStatus = "GET /dashboard/api/store"
    case storeSizes = "GET /dashboard/api/store/sizes"

    init?(_ head: HTTPRequestHead) { self.init(rawValue: head.method + " " + head.path) }

    var authentication: PortRoute.Authentication {
        switch self {
        case .redeemLink, .providerSettings, .redeemGrant: .certificate
        case .signOut: .optional
        case .makeLink, .clusterName, .storeStatus, .storeSizes: .required
        }
    }
}
