import Basics
import Kinds
import Objects
package import Reconciling

/// Says that an `auth-url` has had a rule of its own, so that no broader rule may answer it. Pure.
///
/// Once that rule is gone, nothing else tells a site at `/` from an authentication server at `/`.
/// See docs/internals/formats/authentication-pins.md.
package struct AuthenticationPin: Sendable, Equatable {
    struct Target: Sendable, Hashable {
        let host: String
        /// Normalized, and without all that follows a variable.
        let path: Bytes

        /// A path that no rule names, below the first `depth` segments of this one.
        func strayPath(below depth: Int) -> Bytes {
            var folder: Bytes = []
            for segment in path.split(separator: .slash).prefix(depth) {
                folder.append(.slash)
                folder.append(contentsOf: segment)
            }
            return folder + AuthenticationSubject.arbitraryPath
        }
    }

    /// The pins are annotations of this object, which outlives the Ingresses and which every host
    /// reads.
    package static let holder: ObjectReference = ObjectReference(
        .ingressClass, namespace: "", name: NamespaceObjects.className)
    static let keyPrefix: String = "martlet.io/auth-rule-"

    let key: String
    let target: Target
    /// How many segments of the path the rule has named. It is at least 1.
    let depth: Int
    /// The namespace that is charged with the pin.
    let namespace: String
    /// The `Backend.name` of the server, which may also answer through a broader rule.
    let backend: String?

    /// A rule that matches this path is broader than the pinned one.
    var excludedPath: Bytes { target.strayPath(below: depth - 1) }

    var value: String {
        "\(target.host) \(RequestPath.encoded(target.path)) \(depth) \(namespace) \(backend ?? "-")"
    }

    /// Why a guarded route is closed, and how to reopen it.
    var advice: String {
        "auth-url has lost its rule for \"\(target.host)\(RequestPath.encoded(target.path))\", so"
            + " the route is closed. Restore that rule or, if the broader one leads to the"
            + " authentication server, run:"
            + " kubectl annotate ingressclass \(Self.holder.name) \(key)-"
    }

    /// In the order of their keys.
    static func all(in holder: Object?) -> [AuthenticationPin] {
        let annotations: [String: String] = holder?.annotations ?? [:]
        return annotations.sorted(by: <).compactMap { key, value in
            let words: [String] = value.split(separator: " ").map(String.init)
            guard key.hasPrefix(keyPrefix), words.count >= 5, words[1].hasPrefix("/"),
                let path = normalizedPath(Bytes(words[1].utf8)), let depth = Int(words[2]),
                depth > 0
            else { return nil }
            return AuthenticationPin(
                key: key, target: Target(host: words[0], path: path), depth: depth,
                namespace: words[3], backend: words[4] == "-" ? nil : words[4])
        }
    }
}

extension ForwardAuthentication.Server {
    /// Where the questions about requests for `host` go.
    func pinTarget(guarding host: String) -> AuthenticationPin.Target? {
        normalizedPath(Bytes(path.prefix { $0 != UInt8(ascii: "$") })).map {
            AuthenticationPin.Target(host: hostName ?? host, path: $0)
        }
    }
}

extension RoutePolicy {
    /// Whether a request to an authentication server may end differently than at the bare backend.
    var altersQuestions: Bool { restrictsAccess || rewriteTarget != nil || backendHost != nil }
}
