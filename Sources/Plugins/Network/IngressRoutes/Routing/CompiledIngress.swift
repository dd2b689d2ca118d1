import Basics
import Documents
package import Objects
import Reconciling
import Views

/// One version of an Ingress, as its routes and certificates refer to it. Identity is equality.
package final class RouteOwner: Sendable, Equatable {
    /// Only the metadata that an Event needs.
    package let identity: Object
    let usesNginxAnnotations: Bool
    let createdSeconds: Int64
    private let reference: ObjectReference

    init(_ object: Object, usesNginxAnnotations: Bool) {
        let metadata: JSON = [
            "name": .string(object.name), "namespace": .string(object.namespace),
            "uid": .string(object.uid),
        ]
        identity = Object(kind: object.kind, json: ["metadata": metadata])
        self.usesNginxAnnotations = usesNginxAnnotations
        createdSeconds = object.creationTimestamp?.seconds ?? 0
        reference = ObjectReference(object)
    }

    package var namespace: String { reference.namespace }

    /// The older Ingress wins a conflict, and is the first to be served within the limits.
    package func precedes(_ other: RouteOwner) -> Bool {
        createdSeconds != other.createdSeconds
            ? createdSeconds < other.createdSeconds : reference < other.reference
    }

    package static func == (left: RouteOwner, right: RouteOwner) -> Bool { left === right }
}

/// What one Ingress asks for, whatever the other objects are. It is made once for each version
/// of the spec and annotations.
struct CompiledIngress: Sendable {
    struct Target: Hashable {
        let service: String
        /// A name or a number.
        let port: String

        init(_ backend: NetworkingV1.IngressBackend) {
            let wanted: NetworkingV1.ServiceBackendPort = backend.service.port
            service = backend.service.name
            port = wanted.name.isEmpty ? String(wanted.number) : wanted.name
        }
    }

    struct Path {
        enum Kind { case exact, prefix, implementationSpecific }

        let host: String
        let text: String
        let normalized: Bytes
        let kind: Kind
        let target: Target
        let pattern: PathPattern
        /// Whether it turns all paths of its host into patterns.
        let asksForPatterns: Bool
        /// Whether it matches all that starts with it, whatever its kind says.
        let isTextPrefix: Bool
    }

    let owner: RouteOwner
    /// The class that it names.
    let className: String?
    let policy: RoutePolicy?
    let canary: Canary?
    let problems: [String]
    /// Of its rules; the empty string stands for all hosts.
    let hosts: [String]
    let defaultTarget: Target?
    let certificates: [(secret: String, hosts: [String])]
    let hasLongPath: Bool
    /// The memory that it takes while it is served.
    let bytes: Int
    /// Without `paths` this is a lower bound.
    private(set) var cost: IngressCost
    /// Nil unless they were compiled and fit.
    var paths: [Path]?

    /// Reads everything but the paths, in time proportional to the object's size.
    init(_ object: Object) {
        let ingress = NetworkingV1.Ingress(object.json)
        let (rules, tls) = (ingress.spec.rules, ingress.spec.tls)
        className = Self.className(of: object)
        var reader = AnnotationReader(ingress.metadata.annotations)
        owner = RouteOwner(object, usesNginxAnnotations: reader.hasNginxAnnotations)
        canary = Canary(&reader)
        let hosts: [String] = rules.isEmpty ? [""] : rules.map(\.host)
        self.hosts = hosts
        let isForNginx: Bool = owner.usesNginxAnnotations || className == "nginx"
        let secured: Set<String> =
            isForNginx
            ? Set(tls.contains { $0.hosts.isEmpty } ? hosts : []).union(tls.flatMap(\.hosts)) : []
        policy =
            canary != nil || reader.isEmpty && secured.isEmpty
            ? nil
            : RoutePolicy(
                &reader, namespace: object.namespace, hasTLS: !tls.isEmpty, nginxHosts: secured)
        problems = reader.warnings(mayClose: canary == nil)
        defaultTarget =
            ingress.spec.defaultBackend.exists ? Target(ingress.spec.defaultBackend) : nil
        certificates = tls.filter { !$0.secretName.isEmpty }.map {
            ($0.secretName, $0.hosts.isEmpty ? hosts : $0.hosts)
        }
        let texts: [String] = rules.flatMap { $0.http.paths.map(\.path) }
        bytes = CompiledSize.ingress(object)
        hasLongPath = texts.contains { $0.utf8.count > IngressLimits.pathBytes }
        cost = IngressCost(
            entries: 1 + rules.count + texts.count + certificates.reduce(0) { $0 + $1.hosts.count })
        if policy?.redirectsFromWWW == true { cost.entries += hosts.count }
    }

    static func className(of object: Object) -> String? {
        NetworkingV1.Ingress(object.json).spec.ingressClassName
            ?? object.annotation("kubernetes.io/ingress.class")
    }

    var identity: Object { owner.identity }
    var secrets: [String] {
        certificates.map(\.secret) + [policy?.login?.secret.name].compactMap { $0 }
    }

    /// Stops and leaves `paths` nil when the patterns outgrow `room`.
    mutating func compilePaths(of object: Object, room: Int) {
        var compiled: [Path] = []
        var patterns: [String: PathPattern] = [:]
        cost.patternSize = 0
        for rule in NetworkingV1.Ingress(object.json).spec.rules {
            for path in rule.http.paths {
                let text: String = path.path.isEmpty ? "/" : path.path
                let pattern: PathPattern = patterns[text] ?? PathPattern(text)
                if patterns.updateValue(pattern, forKey: text) == nil {
                    cost.patternSize += pattern.size
                }
                guard cost.patternSize <= room else { return }
                let kinds: [String?: Path.Kind] = ["Exact": .exact, "Prefix": .prefix]
                compiled.append(
                    Path(
                        host: rule.host, text: text,
                        normalized: normalizedPath(Bytes(text.utf8)) ?? Bytes(text.utf8),
                        kind: kinds[path.pathType] ?? .implementationSpecific,
                        target: Target(path.backend), pattern: pattern,
                        asksForPatterns: policy?.asksForPatterns(path: text) == true,
                        isTextPrefix: policy?.closesTextPrefixes == true && path.pathType != "Exact"
                    ))
            }
        }
        paths = compiled
    }
}
