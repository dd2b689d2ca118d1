package import Basics
import Glibc

/// What a process of an isolated cluster knows of the namespaces around it.
package enum OwnNamespaces: String, Sendable {
    /// `/sys/fs/cgroup` is a tree that systemd has delegated to the cluster.
    case withCgroups = "with-cgroups"
    case withoutCgroups = "without-cgroups"

    /// The environment variable that holds the raw value.
    package static let variable: String = "MARTLET_NAMESPACES"
    /// Nil in every other process.
    package static let current: OwnNamespaces? = unsafe getenv(variable).flatMap {
        OwnNamespaces(rawValue: unsafe String(cString: $0))
    }

    /// In the data directory.
    package static let folderName: String = "namespaces"
    /// The link to the host. slirp4netns's default, 10.0.2.0/24, is also many a host's network.
    package static let link: String = "198.19.2.0/24"
    /// Connections to this address of the link arrive at the host's 127.0.0.1.
    package static let hostAddress: IPAddress = IPAddress(v4: 0xc613_0202)
    package static let hostName: String = "host.martlet.internal"

    /// A URL or `HOST:PORT` with `hostName` in the place of the host's loopback.
    package static func reachingHost(_ url: String) -> String {
        guard
            let match = url.wholeMatch(
                of: /(\w+:\/\/)?([^\/]*@)?(localhost|127\.0\.0\.1)([:\/].*)?/)
        else { return url }
        return "\(url[..<match.3.startIndex])\(hostName)\(url[match.3.endIndex...])"
    }
}
