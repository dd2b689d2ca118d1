import Basics
package import Documents
import Host
package import Kubeconfigs
import Streams

/// A kubeconfig for somebody else, with the server that the grantor's own context names. It refers
/// to no file, and holds none of the grantor's credentials.
package struct GrantedKubeconfig {
    /// Why it may not work on another machine.
    package private(set) var warnings: [String] = []
    private var cluster: JSON = [:]
    private let clusterName: String

    /// Throws if no client would send a token to that server.
    package init(server: String, cluster own: KubeconfigEntry, published: PublishedAPI?) throws {
        let address: String = published?.url(for: server) ?? server
        guard server.hasPrefix("https://"), let url = ServerURL(address, defaultScheme: "https")
        else {
            throw HostError(
                "clients send no token to \(server); use a context with the cluster's https address"
            )
        }
        clusterName = "martlet-\(url.host)-\(url.port)"
        cluster["server"] = .string(address)
        cluster["tls-server-name"] = (published?.serverName ?? own.text("tls-server-name"))
            .map(JSON.string)
        if let authority: String = try own.content("certificate-authority") {
            cluster["certificate-authority-data"] = .string(Base64.encode(authority.utf8))
        } else if own.skipsVerification {
            cluster["insecure-skip-tls-verify"] = true
            warnings.append("like your context, this kubeconfig does not verify the server")
        }
        if own.text("proxy-url") != nil {
            warnings.append("your context's proxy-url is left out; its user may need one too")
        }
        if ["localhost", "0.0.0.0", "::"].contains(url.host)
            || IPAddress(url.host)?.isLoopback == true
        {
            let remedy: String =
                published != nil
                ? "publish the API on another address and set MARTLET_PUBLISHED_API to it"
                : "first run `ssh -N -L \(url.port):\(url.authority) THIS-MACHINE` there"
            warnings.append(
                "this kubeconfig works only on this machine, because \(url.host) is a loopback"
                    + " address; for another machine, \(remedy)")
        }
    }

    /// Its entries are named after the user and the server, so that it can be merged with others.
    package func document(user: String, token: String, namespace: String?) -> JSON {
        let name: JSON = .string("\(user)@\(clusterName)")
        var context: JSON = ["cluster": .string(clusterName), "user": name]
        context["namespace"] = namespace.map(JSON.string)
        var json: JSON = ["apiVersion": "v1", "kind": "Config", "current-context": name]
        json["clusters"] = [["name": .string(clusterName), "cluster": cluster]]
        json["users"] = [["name": name, "user": ["token": .string(token)]]]
        json["contexts"] = [["name": name, "context": context]]
        return json
    }
}
