package import Basics

/// What a request to an authentication server is about. It limits the rules that may answer.
///
/// The server's name may lead back to this proxy or to that of another host, so the subject also
/// travels in a header. A client that sends the header only restricts its own request.
package enum AuthenticationSubject: Sendable {
    /// The server shares its host with the guarded request, which has this normalized path.
    case sameHost(path: Bytes)
    case otherHost

    package static let header: String = "martlet-guarded-path"
    /// No site has a rule for this path, so a rule that matches it is a catch-all.
    static let arbitraryPath: Bytes = Bytes("/qzxj/qzxj".utf8)

    init(headerValue: Bytes) {
        let path: Bytes? = headerValue.first == .slash ? normalizedPath(headerValue) : nil
        self = headerValue == Bytes("-".utf8) ? .otherHost : .sameHost(path: path ?? [.slash])
    }

    package var headerValue: String {
        guard case .sameHost(let path) = self else { return "-" }
        return RequestPath.encoded(Bytes(path.prefix(IngressLimits.pathBytes)))
    }

    /// A rule that matches one of these serves the site, and not its authentication. Only a server
    /// with a host of its own may have a catch-all, and that rule must name the host exactly.
    func excludedPaths(ruleNamesHost: Bool) -> [Bytes] {
        if case .sameHost(let path) = self { return [Self.arbitraryPath, path] }
        return ruleNamesHost ? [] : [Self.arbitraryPath]
    }
}
