import Basics
import Documents
import GatewayKinds
import Objects
import Reconciling

struct ListenerPort: Sendable, Hashable {
    let number: Int
    let isUDP: Bool
}

/// Where a listener is reached. At most one listener is served there.
struct ListenerKey: Sendable, Hashable {
    let port: Int
    let isUDP: Bool
    let hostname: String

    var transportPort: ListenerPort { ListenerPort(number: port, isUDP: isUDP) }
}

/// How the first bytes of a connection are read. Listeners on one port must agree on it.
package enum PortUse: Sendable {
    case http, tls, raw
}

/// One listener of a Gateway or a ListenerSet, whatever the other objects are.
package struct CompiledListener: Sendable, Equatable {
    package enum Mode: Sendable {
        case http, https, terminate, passthrough, tcp, udp

        var needsCertificate: Bool { self == .https || self == .terminate }

        var use: PortUse {
            switch self {
            case .http: .http
            case .https, .terminate, .passthrough: .tls
            case .tcp, .udp: .raw
            }
        }

        var routeKinds: [ResourceKind] {
            switch self {
            case .http, .https: [GatewayAPI.httpRoute, GatewayAPI.grpcRoute]
            case .terminate, .passthrough: [GatewayAPI.tlsRoute]
            case .tcp: [GatewayAPI.tcpRoute]
            case .udp: [GatewayAPI.udpRoute]
            }
        }
    }

    let name: String
    let namespace: String
    let key: ListenerKey
    /// Nil for a protocol that is not supported.
    let mode: Mode?
    /// The kinds of routes that may attach.
    let kinds: [ResourceKind]
    /// Nil for the listener's own.
    let namespaces: LabelSelector?
    let certificates: [GatewayAPI.Reference]
    private(set) var refusal: Fault?
    private(set) var unknownKinds: Fault?

    init(_ json: JSON, of holder: Object) {
        name = json.text("name")
        namespace = holder.namespace
        key = ListenerKey(
            port: json.number("port") ?? 0, isUDP: json["protocol"] == "UDP",
            hostname: json.text("hostname").lowercased())
        let passes: Bool = json.path("tls", "mode") == "Passthrough"
        let modes: [String: Mode] = [
            "HTTP": .http, "HTTPS": .https, "TLS": passes ? .passthrough : .terminate, "TCP": .tcp,
            "UDP": .udp,
        ]
        let mode: Mode? = modes[json.text("protocol")]
        self.mode = mode
        let possible: [ResourceKind] = mode?.routeKinds ?? []
        let asked: [ResourceKind?] = (json.path("allowedRoutes", "kinds")?.elements ?? []).map {
            one in
            let isKnown: Bool = one.text("group", or: GatewayAPI.group) == GatewayAPI.group
            return possible.first { isKnown && $0.kind == one.text("kind") }
        }
        kinds = asked.isEmpty ? possible : possible.filter(asked.contains)
        let allowed: JSON = json.path("allowedRoutes", "namespaces") ?? [:]
        switch allowed.text("from") {
        case "All": namespaces = .everything
        case "Selector": namespaces = LabelSelector(stored: allowed["selector"])
        default: namespaces = nil
        }
        certificates =
            mode?.needsCertificate == true
            ? GatewayAPI.certificates(of: json, in: holder.namespace) : []
        if asked.contains(nil) {
            unknownKinds = Fault(
                "InvalidRouteKinds", "a kind in allowedRoutes is not supported here")
        }
        if mode == nil {
            refusal = Fault(
                "UnsupportedProtocol", "the protocol must be HTTP, HTTPS, TLS, TCP or UDP")
        } else if !(1...65_535).contains(key.port) {
            refusal = Fault("PortUnavailable", "the port is invalid")
        } else if key.hostname.utf8.count > 253 {
            refusal = .unsupported("the hostname is longer than 253 bytes")
        } else if mode?.use == .raw, !key.hostname.isEmpty || json["tls"] != nil {
            refusal = .unsupported("a TCP or UDP listener has neither a hostname nor TLS")
        } else if mode == .https, passes {
            refusal = .unsupported("an HTTPS listener must terminate TLS")
        }
    }
}

/// Which certificates a Gateway demands of the clients on a port.
struct ClientCheck: Sendable {
    let authorities: [GatewayAPI.Reference]
    /// Whether a client is served without a valid one too.
    let isOptional: Bool

    init?(_ settings: JSON?, in namespace: String) {
        guard let validation = settings?["validation"] else { return nil }
        authorities = GatewayAPI.clientAuthorities(of: validation, in: namespace)
        isOptional = validation["mode"] == "AllowInsecureFallback"
    }
}

/// Orders Gateways and ListenerSets, oldest first.
struct Seniority: Sendable, Comparable {
    private let seconds: Int64
    /// For those that were created within one second.
    private let createRevision: Int64
    private let reference: ObjectReference

    init(_ object: Object, createRevision: Int64) {
        seconds = object.creationTimestamp?.seconds ?? 0
        self.createRevision = createRevision
        reference = ObjectReference(object)
    }

    static func < (left: Seniority, right: Seniority) -> Bool {
        (left.seconds, left.createRevision, left.reference)
            < (right.seconds, right.createRevision, right.reference)
    }
}

/// One version of a ListenerSet's spec.
struct CompiledListenerSet: Sendable {
    let owner: RouteOwner
    let seniority: Seniority
    let tenure: Tenure
    let parent: ObjectReference?
    let listeners: [CompiledListener]
    /// The fields that have no effect.
    let ignored: [String]

    init(_ object: Object, createRevision: Int64) {
        owner = RouteOwner(object, usesNginxAnnotations: false)
        ignored = CompiledGateway.ignored(in: object.spec)
        seniority = Seniority(object, createRevision: createRevision)
        tenure = Tenure(object)
        parent = GatewayAPI.parent(ofSet: object).map {
            ObjectReference(GatewayAPI.gateway, namespace: $0.namespace, name: $0.name)
        }
        listeners = object.spec.items("listeners").prefix(64).map {
            CompiledListener($0, of: object)
        }
    }
}

/// What a Gateway's status has decided for the present spec.
struct Precedent: Sendable, Equatable {
    let tenure: Tenure
    /// Whether it is served or refused on the address of a host with a local pool. It then does not
    /// move to another.
    let staysOnHost: Bool
    /// Whether it works on the hosts' addresses, in this or an earlier generation.
    let worksOnHosts: Bool

    init(_ gateway: Object, on host: ListenerHost) {
        tenure = Tenure(gateway)
        let status: JSON = gateway.status
        worksOnHosts = status.items("conditions").contains {
            $0["type"] == "Programmed" && $0["status"] == "True" && $0.text("message").isEmpty
        }
        guard host.hasLocalPool,
            let programmed = GatewayAPI.condition("Programmed", in: status, of: gateway),
            programmed.text("reason") != GatewayAddresses.waitingReason
        else {
            staysOnHost = false
            return
        }
        let listed: [String] = status.items("addresses").map { $0.text("value") }
        let reasons: Set<String> = Set(
            status.items("listeners").flatMap { $0.items("conditions") }.map { $0.text("reason") })
        staysOnHost =
            listed.isEmpty
            ? !reasons.isDisjoint(with: ["ProtocolConflict", "HostnameConflict", "PortUnavailable"])
            : listed.contains(where: host.statusAddresses.contains)
    }
}

/// One version of a Gateway's spec.
struct CompiledGateway: Sendable {
    let reference: ObjectReference
    let owner: RouteOwner
    let seniority: Seniority
    let precedent: Precedent
    let className: String
    let listeners: [CompiledListener]
    /// It holds the Gateway's own addresses, if there are any.
    let service: ObjectReference
    let wishes: [String]
    /// Shown to backends.
    let clientCertificate: GatewayAPI.Reference?
    private let defaultCheck: ClientCheck?
    /// A port that is listed does not have the default.
    private let portChecks: [Int: ClientCheck?]
    private(set) var refusal: Fault?
    /// `spec.allowedListeners.namespaces`; nil if it takes no ListenerSet.
    private let setNamespaces: JSON?
    /// The fields that have no effect.
    let ignored: [String]

    init(_ object: Object, createRevision: Int64, precedent: Precedent) {
        seniority = Seniority(object, createRevision: createRevision)
        self.precedent = precedent
        let spec: JSON = object.spec
        reference = ObjectReference(object)
        owner = RouteOwner(object, usesNginxAnnotations: false)
        className = spec.text("gatewayClassName")
        listeners = spec.items("listeners").prefix(64).map {
            CompiledListener($0, of: object)
        }
        clientCertificate = GatewayAPI.clientCertificate(of: object)
        let frontend: JSON = spec.path("tls", "frontend") ?? [:]
        defaultCheck = ClientCheck(frontend["default"], in: object.namespace)
        let checks: [(Int, ClientCheck?)] = frontend.items("perPort").filter { $0["tls"] != nil }
            .map { ($0.number("port") ?? 0, ClientCheck($0["tls"], in: object.namespace)) }
        portChecks = Dictionary(checks) { first, _ in first }
        service = GatewayAddresses.service(of: object)
        wishes = GatewayAddresses.wishes(of: object)
        let asksForName: Bool = spec.items("addresses").contains {
            $0.text("type", or: "IPAddress") != "IPAddress"
        }
        if spec.path("infrastructure", "parametersRef") != nil {
            refusal = Fault("InvalidParameters", "there are no parameters for Gateways")
        } else if asksForName {
            refusal = Fault("UnsupportedAddress", "an address must be of type IPAddress")
        } else if SourceRanges.restrict(gateway: object) {
            refusal = SourceRanges.refusal
        }
        let takesSets: Bool = GatewayAPI.allowsSets(object)
        setNamespaces = takesSets ? spec.path("allowedListeners", "namespaces") : nil
        ignored = Self.ignored(in: spec)
    }

    /// The fields of a Gateway's or a ListenerSet's spec that have no effect.
    static func ignored(in spec: JSON) -> [String] {
        spec.items("listeners").contains { $0.path("tls", "options") != nil } ? ["tls.options"] : []
    }

    var takesSets: Bool { setNamespaces != nil }

    var admitsAnyClient: Bool {
        defaultCheck?.isOptional == true || portChecks.values.contains { $0?.isOptional == true }
    }

    func clientCheck(onPort port: Int) -> ClientCheck? { portChecks[port] ?? defaultCheck }

    func takesSet(in namespace: String, labels: JSON?) -> Bool {
        switch setNamespaces?.text("from") {
        case "All": true
        case "Same": namespace == reference.namespace
        case "Selector": LabelSelector(stored: setNamespaces?["selector"]).matches(labels: labels)
        default: false
        }
    }
}
