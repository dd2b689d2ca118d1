import Basics
import Documents
import Kinds
import NetworkBudget
import ObjectCache
import Objects
package import Reconciling
import Views

package import struct Streams.DialRule

/// What the Ingresses of one namespace ask for: routes, certificates and warnings. Pure.
package struct NamespaceRoutes: Sendable {
    static let noEndpointsReason: String = "NoEndpoints"
    static let limitReason: String = "LimitExceeded"
    package static let memoryLimit: String = "its share of this host's memory"

    package struct Entry {
        let source: CachedObject
        var ingress: CompiledIngress
        var isServed: Bool = false
        /// Whether the addresses in its status may still be Martlet's, from when it was served.
        var hasOwnAddresses: Bool = false
    }

    package struct CertificateUse: Equatable {
        package let owner: RouteOwner
        package let secret: ObjectReference
        package let hosts: [String]
    }

    package struct LoginUse: Equatable {
        package let owner: RouteOwner
        package let login: RoutePolicy.Login
    }

    /// A path, or without one the default backend.
    private struct Place: Hashable {
        let host: String
        var path: Bytes?
        var isExact: Bool = false
    }

    private struct Share {
        let ingress: Object
        let rule: Canary
        let target: CompiledIngress.Target
        let name: String
    }

    package let namespace: String
    package private(set) var warnings: [EventRecord] = []
    /// How many Ingresses had their paths compiled for this version.
    package private(set) var compilations: Int = 0
    /// Oldest first, which is their precedence.
    package private(set) var entries: [Entry] = []
    package private(set) var hosts: [String: [HostRoutes.Claim]] = [:]
    /// The default backend of an Ingress for named hosts is the last resort for other hosts.
    private(set) var oldestDefault: HostRoutes.Claim?
    private(set) var unservedGuards: [UnservedGuard] = []
    package private(set) var certificates: [CertificateUse] = []
    package private(set) var logins: [LoginUse] = []
    private(set) var endpoints: Set<Endpoint> = []
    private var services: [String: CompiledService] = [:]
    private var serviceNames: Set<String> = []
    /// Hosts whose requests a refused Ingress would have restricted.
    private var closedHosts: Set<String> = []
    private var shares: [Place: Share] = [:]
    private var reported: [String: Set<String>] = [:]

    /// Whatever has not changed since `earlier` is taken from there.
    package init(
        _ objects: NamespaceObjects, after earlier: NamespaceRoutes?, rule: DialRule,
        memory: RouteAccounts = RouteAccounts()
    ) {
        namespace = objects.namespace
        read(objects.ingresses, earlier?.entries ?? [])
        unservedGuards = objects.unguarded.map(UnservedGuard.init)
        admit(objects, memory.routes)
        var lookup = ServiceLookup(objects, earlier: earlier?.services ?? [:], rule: rule)
        let served: [CompiledIngress] = entries.filter(\.isServed).map(\.ingress)
        lookup.charge(served, to: memory.backends)
        for ingress in served {
            if objects.lacksGuard {
                closeHosts(of: ingress)
                warn(
                    ingress.identity, Self.limitReason,
                    "its routes are closed: an Ingress that restricts access is not loaded, because"
                        + " the namespace would exceed \(Self.memoryLimit)")
            }
            for text in ingress.problems { warn(ingress.identity, "Unsupported", text) }
            let name: String = ingress.className ?? NamespaceObjects.className
            if objects.hasParameters(class: name) {
                let text: String = "the parameters of IngressClass \(name) have no effect"
                warn(ingress.identity, "Unsupported", text)
            }
            if let canary = ingress.canary { offer(canary, of: ingress) }
        }
        for ingress in served where ingress.canary == nil { add(ingress, &lookup) }
        for share in shares.values.sorted(by: { $0.name < $1.name }) { reject(share) }
        (services, serviceNames, endpoints) = (lookup.services, lookup.names, lookup.endpoints)
        (shares, reported) = ([:], [:])
    }

    package var servedNames: [String] { entries.filter(\.isServed).map(\.source.name) }

    /// False if the routes would be the same after this change in their namespace.
    package func isAffected(by change: Change) -> Bool {
        if change.kind == .service { return serviceNames.contains(change.latest.name) }
        guard change.kind == .endpointSlice else { return true }
        return [change.old, change.new].contains {
            $0?.label(NamespaceObjects.serviceLabel).map(serviceNames.contains) == true
        }
    }

    private mutating func warn(_ ingress: Object, _ reason: String, _ message: String) {
        guard reported[ingress.name, default: []].count < IngressLimits.warningsPerIngress,
            reported[ingress.name, default: []].insert(message).inserted
        else { return }
        warnings.append(EventRecord(.warning, reason, message, about: ingress))
    }

    // MARK: Limits

    private mutating func read(_ sources: [CachedObject], _ earlier: [Entry]) {
        let known = Dictionary(earlier.map { ($0.source.name, $0) }) { first, _ in first }
        entries = sources.compactMap { source in
            let old: Entry? = known[source.name]
            if let old, old.source === source { return Entry(source: source, ingress: old.ingress) }
            guard let object = source.transientObject else { return nil }
            if let old, let before = old.source.transientObject, before.uid == object.uid,
                before.spec == object.spec, before.annotations == object.annotations
            {
                return Entry(source: source, ingress: old.ingress)
            }
            return Entry(source: source, ingress: CompiledIngress(object))
        }
        for index in entries.indices {
            guard let old = known[entries[index].source.name] else { continue }
            entries[index].hasOwnAddresses = old.isServed || old.hasOwnAddresses
            if old.hasOwnAddresses, !old.isServed, old.source !== entries[index].source {
                let addresses: Set<String> = Self.addresses(of: entries[index])
                entries[index].hasOwnAddresses = addresses.isSubset(of: Self.addresses(of: old))
            }
        }
        entries.sort { $0.ingress.owner.precedes($1.ingress.owner) }
    }

    /// Serves each Ingress that fits beside the older ones.
    private mutating func admit(_ objects: NamespaceObjects, _ memory: BudgetAccount) {
        let claims: [MemoryClaim] = entries.map(\.ingress)
            .filter { objects.serves(class: $0.className) }.map { $0.owner.claim($0.bytes) }
        memory.claim(claims, replacing: memory.objects(in: namespace))
        var used = IngressCost()
        var secrets: Set<String> = []
        for index in entries.indices {
            var ingress: CompiledIngress = entries[index].ingress
            guard objects.serves(class: ingress.className) else {
                entries[index].ingress.paths = nil
                leaveToOtherClass(entries[index], objects)
                continue
            }
            let added: Set<String> = Set(ingress.secrets.filter { !secrets.contains($0) })
            var excess: String? =
                secrets.count + added.count > IngressLimits.secrets
                ? "\(IngressLimits.secrets) Secrets" : (used + ingress.cost).excess
            if excess == nil, memory.refuses(ObjectReference(ingress.identity)) {
                excess = Self.memoryLimit
            }
            if excess == nil, !ingress.hasLongPath, ingress.paths == nil,
                let object = entries[index].source.transientObject
            {
                ingress.compilePaths(of: object, room: IngressLimits.patternSize - used.patternSize)
                compilations += 1
                excess = (used + ingress.cost).excess
            }
            if let excess {
                refuse(&ingress, "the namespace would exceed \(excess)")
            } else if ingress.hasLongPath {
                refuse(&ingress, "a path is longer than \(IngressLimits.pathBytes) bytes")
            } else {
                used = used + ingress.cost
                secrets.formUnion(added)
            }
            entries[index].ingress = ingress
            entries[index].isServed = ingress.paths != nil
            if ingress.paths == nil { closePaths(of: entries[index]) }
        }
    }

    private static func addresses(of entry: Entry) -> Set<String> {
        guard let object = entry.source.transientObject else { return [] }
        let status: NetworkingV1.IngressStatus = NetworkingV1.Ingress(object.json).status
        return Set(status.loadBalancer.ingress.map { $0.ip + $0.hostname })
    }

    /// An address shows that another controller serves the Ingress. Without a class object it may
    /// be left from a controller that was uninstalled, so a guard needs both.
    private mutating func leaveToOtherClass(_ entry: Entry, _ objects: NamespaceObjects) {
        guard let name = entry.ingress.className else { return }
        let hasClass: Bool = objects.has(class: name)
        let closes: Bool =
            entry.ingress.policy?.restrictsAccess == true
            && (!hasClass || entry.hasOwnAddresses || Self.addresses(of: entry).isEmpty)
        if closes { closePaths(of: entry) }
        guard !hasClass, closes || Self.addresses(of: entry).isEmpty else { return }
        warn(
            entry.ingress.identity, "ClassNotFound",
            "IngressClass \"\(name)\" not found; use the class \(NamespaceObjects.className), or "
                + "create this one with the controller \(NamespaceObjects.controllerName)"
                + (closes ? "; until then, its restricted paths are closed" : ""))
    }

    /// Its requests would fall to other rules, which must not serve what it restricts.
    private mutating func refuse(_ ingress: inout CompiledIngress, _ reason: String) {
        ingress.paths = nil
        var message: String = "this Ingress is not served: \(reason)"
        if ingress.policy?.restrictsAccess == true {
            message += "; it restricts access, so this namespace's routes for its hosts are closed"
            closeHosts(of: ingress)
        }
        warn(ingress.identity, Self.limitReason, message)
    }

    private mutating func closeHosts(of ingress: CompiledIngress) {
        closedHosts.formUnion(ingress.hosts + [""])
        closedHosts.formUnion(ingress.hosts.compactMap(wildcard(covering:)))
    }

    /// Keeps what an unserved Ingress restricts from the broader rules of all namespaces.
    private mutating func closePaths(of entry: Entry) {
        guard let policy = entry.ingress.policy, policy.restrictsAccess else { return }
        let room: Int = IngressLimits.closedPaths - unservedGuards.count
        guard room > 0, let object = entry.source.transientObject else {
            return closeHosts(of: entry.ingress)
        }
        let guards: [UnservedGuard] = UnservedGuard.all(of: object, policy: policy)
        unservedGuards += guards.prefix(room)
        if guards.count > room { closeHosts(of: entry.ingress) }
    }

    // MARK: Routes

    private mutating func add(_ ingress: CompiledIngress, _ lookup: inout ServiceLookup) {
        let owner: RouteOwner = ingress.owner
        if let login = ingress.policy?.login {
            logins.append(LoginUse(owner: owner, login: login))
        }
        for (name, hosts) in ingress.certificates {
            let secret = ObjectReference(.secret, namespace: namespace, name: name)
            certificates.append(CertificateUse(owner: owner, secret: secret, hosts: hosts))
        }
        claimHosts(of: ingress)
        for path in ingress.paths ?? [] {
            let backend: Backend = backend(
                path.target, path, at: [Self.place(path)], of: ingress, &lookup)
            // The proxy does not see the paths on a connection that it passes through.
            let hidesGuard: Bool =
                ingress.policy?.passesThrough == true
                && unservedGuards.contains {
                    $0.host == path.host && $0.specificity > backend.specificity
                }
            hosts[path.host, default: []].append(
                HostRoutes.Claim(
                    owner: owner, path: path,
                    backend: closedHosts.contains(path.host) || hidesGuard ? .closed : backend))
        }
        guard let target = ingress.defaultTarget else { return }
        let places: [Place] = (ingress.hosts + (oldestDefault == nil ? [""] : [])).map {
            Place(host: $0)
        }
        let backend: Backend = backend(target, nil, at: places, of: ingress, &lookup)
        let claim = HostRoutes.Claim(
            owner: owner, path: nil, backend: closedHosts.isEmpty ? backend : .closed)
        oldestDefault = oldestDefault ?? claim
        for host in ingress.hosts { hosts[host, default: []].append(claim) }
    }

    private mutating func claimHosts(of ingress: CompiledIngress) {
        guard let policy = ingress.policy else { return }
        for host in Set(ingress.hosts) {
            if policy.closesHosts {
                hosts[host, default: []].append(
                    HostRoutes.Claim(
                        owner: ingress.owner, path: nil, backend: .closed, role: .closure))
            }
            guard policy.redirectsFromWWW else { continue }
            guard !host.isEmpty, host.first != "*", let redirect = Redirect.toHost(host) else {
                warn(ingress.identity, "Unsupported", "from-to-www-redirect needs an exact host")
                continue
            }
            let other: String = host.hasPrefix("www.") ? String(host.dropFirst(4)) : "www." + host
            let backend = Backend(
                redirect, route: RouteName(namespace: namespace, ingress: ingress.identity.name))
            hosts[other, default: []].append(
                HostRoutes.Claim(owner: ingress.owner, path: nil, backend: backend, role: .alias))
        }
    }

    /// A broken backend keeps its routes, so that its requests do not reach another Service.
    /// A canary follows the annotations of the route that it shares.
    private mutating func backend(
        _ target: CompiledIngress.Target, _ path: CompiledIngress.Path?, at places: [Place],
        of ingress: CompiledIngress, _ lookup: inout ServiceLookup
    ) -> Backend {
        let policy: RoutePolicy? = ingress.policy
        func find(_ target: CompiledIngress.Target, for owner: Object) -> (
            String, RouteName, EndpointList
        ) {
            let (list, problem) = lookup.find(target, for: ingress)
            if let problem { warn(owner, problem.reason, problem.message) }
            let route = RouteName(
                namespace: namespace, ingress: owner.name, service: target.service)
            return ("\(namespace)/\(target.service):\(target.port)", route, list)
        }
        let (name, route, list) = find(target, for: ingress.identity)
        var canary: (rule: Canary, backend: Backend)?
        if let place = places.first(where: { shares[$0] != nil }),
            let share = shares.removeValue(forKey: place)
        {
            let (name, route, list) = find(share.target, for: share.ingress)
            canary = (share.rule, Backend(name: name, route: route, list: list, policy: policy))
        }
        guard let path else {
            return Backend(name: name, route: route, list: list, policy: policy, canary: canary)
        }
        let cookiePath: Bytes = path.asksForPatterns ? [] : path.withoutSlash
        return Backend(
            name: name, route: route, list: list, policy: policy,
            rewritePattern: policy?.rewriteTarget == path.text ? nil : path.pattern,
            cookiePath: cookiePath.isEmpty ? "/" : String(decoding: cookiePath, as: UTF8.self),
            canary: canary,
            isChallenge: (path.normalized + [.slash]).starts(with: Backend.challengeFolder),
            specificity: Specificity(
                hostPattern: path.host, path: path.text, isExact: path.kind == .exact))
    }

    // MARK: Canaries

    private static func place(_ path: CompiledIngress.Path) -> Place {
        Place(host: path.host, path: path.withoutSlash, isExact: path.kind == .exact)
    }

    private mutating func offer(_ canary: Canary, of ingress: CompiledIngress) {
        var wanted = (ingress.paths ?? []).map { (Self.place($0), $0.target, $0.host + $0.text) }
        if let target = ingress.defaultTarget, let host = ingress.hosts.first {
            wanted.append((Place(host: host), target, host))
        }
        for (place, target, name) in wanted {
            let share = Share(ingress: ingress.identity, rule: canary, target: target, name: name)
            if shares[place] == nil { shares[place] = share } else { reject(share) }
        }
    }

    private mutating func reject(_ share: Share) {
        warn(share.ingress, "RuleConflict", "no route for \"\(share.name)\" can take this canary")
    }
}
