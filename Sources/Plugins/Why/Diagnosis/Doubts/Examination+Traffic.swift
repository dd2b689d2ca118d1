import Basics
import Documents
import Kinds
import Objects
import Views

/// Doubts about Services, Ingresses and NetworkPolicies. For a question about an Ingress, the view
/// has all others of its hosts at hand.
extension Examination {
    func checkTraffic() {
        for service in living(.service) where firstFinding(about: ObjectID(service)) == nil {
            checkBackends(of: service)
        }
        for ingress in living(.ingress) {
            checkPaths(of: ingress)
            checkExactRoot(of: ingress)
            checkRewrite(of: ingress)
            checkHosts(of: ingress)
            checkAnnotations(of: ingress)
        }
        for policy in living(.networkPolicy) {
            guard let selector = NetworkingV1.NetworkPolicy(policy).spec.podSelector.ifPresent
            else { continue }
            checkReach(of: policy, LabelSelector(stored: selector.json))
        }
    }

    private func checkBackends(of service: Object) {
        let (id, spec) = (ObjectID(service), CoreV1.Service(service).spec)
        if spec.type == "ExternalName", IPAddress(spec.externalName) != nil {
            doubt(
                id,
                "has the address \(spec.externalName) as its externalName, which DNS takes for a "
                    + "host name; use a Service without a selector, and an EndpointSlice")
        }
        guard spec.clusterIP != "None", service.controllerOwner == nil else { return }
        var seen: Set<ObjectID> = []
        let owners: [Workload] = pods(behind: service).prefix(200).map(\.workload).filter {
            $0.object.controllerOwner == nil && seen.insert($0.id).inserted
        }
        // A canary differs from the other pods only in the tags of its images.
        let programs: Set<[String]> = Set(
            owners.map { owner in
                owner.template.spec.containers.prefix(1).flatMap {
                    [ImageName($0.image).repository] + $0.command + $0.args
                }
            })
        guard programs.count > 1 else { return }
        doubt(
            id,
            "spreads its requests over different programs: \(owners.map(\.id.description).listed) "
                + "all have \(LabelSelector(equalTo: spec.selector))", owners.prefix(8).map(\.id))
    }

    private func checkPaths(of ingress: Object) {
        let rules: [NetworkingV1.IngressRule] = NetworkingV1.Ingress(ingress).spec.rules
        for rule in rules {
            guard
                let path = rule.http.paths.first(where: { $0.path.contains { "*(".contains($0) } }),
                isServedByMartlet(ingress), mayCompare()
            else { continue }
            // One Ingress turns all paths of its hosts into patterns.
            let hasPatterns: Bool = view.atHand(.ingress).contains { other in
                other.annotations.keys.contains {
                    $0.hasSuffix("/use-regex") || $0.hasSuffix("/rewrite-target")
                } && NetworkingV1.Ingress(other).spec.rules.contains { $0.host == rule.host }
            }
            guard !hasPatterns else { continue }
            doubt(
                ObjectID(ingress),
                "matches its path \(path.path) as plain text; a Prefix needs no wildcard, and a "
                    + "pattern needs the annotation nginx.ingress.kubernetes.io/use-regex")
        }
    }

    private func checkExactRoot(of ingress: Object) {
        let spec = NetworkingV1.Ingress(ingress).spec
        guard !spec.defaultBackend.exists,
            !ingress.annotations.keys.contains(where: {
                $0.hasSuffix("-redirect") && !$0.hasSuffix("ssl-redirect")
                    || $0.hasSuffix("/app-root") || $0.hasSuffix("/use-regex")
                    || $0.hasSuffix("/rewrite-target")
            })
        else { return }
        func isExactRoot(_ rule: NetworkingV1.IngressRule) -> Bool {
            rule.http.paths.allSatisfy { $0.path == "/" && $0.pathType == "Exact" }
        }
        for rule in spec.rules where !rule.http.paths.isEmpty && isExactRoot(rule) && mayCompare() {
            let isAlone: Bool = view.atHand(.ingress).allSatisfy { other in
                NetworkingV1.Ingress(other).spec.rules.allSatisfy {
                    $0.host != rule.host || isExactRoot($0)
                }
            }
            guard isAlone else { continue }
            doubt(
                ObjectID(ingress),
                "serves only \(rule.host)/ itself, because its pathType is Exact; "
                    + "the paths below it need Prefix")
        }
    }

    private func checkRewrite(of ingress: Object) {
        guard let target = ingress.annotation("nginx.ingress.kubernetes.io/rewrite-target"),
            !target.contains("$")
        else { return }
        for path in NetworkingV1.Ingress(ingress).spec.rules.flatMap(\.http.paths)
        where path.path.replacing("\\(", with: "").replacing("(?", with: "").contains("(") {
            doubt(
                ObjectID(ingress),
                "rewrites every request for \(path.path) to \(target), because its "
                    + "rewrite-target uses no capture group, such as $1 or $2")
        }
    }

    private func checkHosts(of ingress: Object) {
        let (id, spec) = (ObjectID(ingress), NetworkingV1.Ingress(ingress).spec)
        let served: [String] = spec.rules.map(\.host)
        let secured: [String] = spec.tls.flatMap(\.hosts)
        if !served.isEmpty, !secured.isEmpty, !served.contains(""),
            !served.contains(where: { host in
                secured.contains { Self.names(covering: host).contains($0) }
                    || secured.contains { Self.names(covering: $0).contains(host) }
            })
        {
            doubt(id, "has a certificate for \(secured.listed), but rules for \(served.listed)")
        }
        for entry in spec.tls {
            let secret = ObjectID(.secret, id.namespace, entry.secretName)
            guard let leaf = view[secret].flatMap(Self.leafCertificate) else { continue }
            // DER has the names as plain ASCII, so one that is not among the bytes is not covered.
            let strays: [String] = entry.hosts.filter { host in
                !Self.names(covering: host).contains { leaf.firstRange(of: $0.utf8) != nil }
            }
            guard !strays.isEmpty else { continue }
            doubt(
                id, "takes its certificate from \(secret), which is not for \(strays.listed)",
                [secret])
        }
    }

    /// The host itself, and the wildcard that stands for it.
    private static func names(covering host: String) -> [String] {
        [host, "*" + host.drop { $0 != "." }]
    }

    private static func leafCertificate(in secret: Object) -> Bytes? {
        guard let encoded = CoreV1.Secret(secret).data["tls.crt"],
            let pem = try? Base64.decode(encoded).get()
        else { return nil }
        let lines = String(decoding: pem, as: UTF8.self).split(whereSeparator: \.isNewline)
        let body = lines.drop { !$0.hasPrefix("-----BEGIN CERT") }.dropFirst()
            .prefix { !$0.hasPrefix("-----") }
        return body.isEmpty ? nil : try? Base64.decode(body.joined()).get()
    }

    /// The proxy's Event outlives a mistyped annotation, so the Ingress must still have it.
    private func checkAnnotations(of ingress: Object) {
        for event in events[ingress.uid] ?? [] where event.source.component == "martlet-ingress" {
            for key in ingress.annotations.keys.sorted()
            where event.message.hasSuffix("annotation \(key) is unknown and has no effect") {
                doubt(ObjectID(ingress), "has the unknown annotation \(key), which has no effect")
            }
        }
    }
}
