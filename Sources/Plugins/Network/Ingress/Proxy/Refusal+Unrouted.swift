import HTTP
package import IngressRoutes

extension Refusal {
    /// The answer to a request that no route matches.
    ///
    /// Without a context, kubectl asks `http://localhost:8080`, which may be the ingress. It prints
    /// the body of a 406, but replaces that of a 404 with a sentence of its own.
    package static func unrouted(_ request: RequestHead, from origin: Origin) -> Refusal {
        if request.host == "localhost", !origin.isSecure,
            request.http2Request.headers["user-agent"]?.hasPrefix("kubectl") == true
        {
            return Refusal(
                406,
                "kubectl has no context and has reached Martlet's ingress; run `martlet kubeconfig"
                    + " NAME --merge`, or on a server without NAME")
        }
        return Refusal(
            404,
            origin.servesIngresses
                ? "no Ingress rule matches this host and path" : "no route matches")
    }
}
