/// The reasons of the faults in the area `routes`. See docs/reference/health.md.
public enum RouteFault: String, Sendable {
    /// The proxy refuses all requests, because it cannot apply a restriction.
    case closed = "RouteClosed"
    /// The proxy cannot use a Secret or an endpoint of the route, or a limit is reached.
    case unusable = "RouteUnusable"
    /// Requests keep failing.
    case failing = "RouteFailing"
    /// The latest requests failed, but too briefly or too long ago to tell that this lasts.
    case failed = "RouteFailed"
    /// Requests that the route used to serve keep being turned away. It may have been deleted.
    case lost = "RouteLost"
    /// The backend only turns requests away, or redirects them to themselves.
    case rejected = "RouteRejected"

    /// The end of the message of a fault that is over once the route's Service has a ready pod.
    public static let noEndpoints: String =
        "the backend Service is missing or has no ready endpoints"
}
