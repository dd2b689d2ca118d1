import Basics
import Documents
import GatewayKinds
import IngressRoutes
import Kinds
import Objects
import PKI
import Reconciling
import Testing

struct ClientCertificateTests {
    private let authority: CertificateAuthority

    init() throws { authority = try CertificateAuthority.create(commonName: "ca", now: .now()) }

    /// With the Secret `own` and the ConfigMap `ca`.
    private func plan(tls: JSON) throws -> (GatewayPlan, Object) {
        var checking = gateway("g")
        checking.spec["tls"] = tls
        checking.spec.updateEach("listeners") {
            $0["protocol"] = "HTTPS"
            $0["tls"] = ["certificateRefs": [["name": "own"]]]
        }
        let pair = try authority.issue(
            CertificateRequest(commonName: "a.t", serverNames: ["a.t"], isServer: true), now: .now()
        )
        let data: JSON = [
            "tls.crt": .string(Base64.encode(Bytes(pair.certificatePEM.utf8))),
            "tls.key": .string(Base64.encode(Bytes(pair.keyPEM.utf8))),
        ]
        let stored = [
            object(.secret, "own", ["data": data]),
            object(.configMap, "ca", ["data": ["ca.crt": .string(authority.pair.certificatePEM)]]),
        ]
        var plan = GatewayPlan([checking, route("r", on: "g")])
        for wanted in plan.wantedObjects {
            plan.load(found: stored.first { ObjectReference($0) == wanted }, as: wanted)
        }
        plan.take([])
        return (plan, checking)
    }

    private func validation(_ reference: JSON, mode: JSON = "AllowValidOnly") -> JSON {
        ["validation": ["caCertificateRefs": [reference], "mode": mode]]
    }

    private func answer(_ plan: GatewayPlan, checkedBy authorities: String?) throws -> String {
        let origin = Origin(
            Origin.Client("192.0.2.1"), local: "::1", port: 80, isTLS: true, serverName: "a.t",
            clientAuthorities: authorities)
        return Routes(ingresses: RoutePlan().router, gateways: plan.router)
            .describe(try Routes.head("a.t", "/"), from: origin)
    }

    @Test func `Only a connection that was checked against the listener's CAs is served`() throws {
        let (plan, _) = try plan(tls: ["frontend": ["default": validation(["name": "ca"])]])
        #expect(try answer(plan, checkedBy: authority.pair.certificatePEM).hasPrefix("n/r"))
        #expect(try [nil, "other"].map { try answer(plan, checkedBy: $0) } == ["421", "421"])
    }

    @Test(arguments: [true, false])
    func `A listener keeps its CA until the next one has been read`(exists: Bool) throws {
        let pem = authority.pair.certificatePEM
        let (first, old) = try self.plan(tls: ["frontend": ["default": validation(["name": "ca"])]])
        var plan = first
        var new = old
        new.spec["tls"] = ["frontend": ["default": validation(["name": "next"])]]
        plan.take([change(old, new)])
        #expect(try answer(plan, checkedBy: pem).hasPrefix("n/r"))
        #expect(try answer(plan, checkedBy: nil) == "421")

        let other = try CertificateAuthority.create(commonName: "next", now: .now())
        let next = object(
            .configMap, "next", ["data": ["ca.crt": .string(other.pair.certificatePEM)]])
        plan.load(found: exists ? next : nil, as: ObjectReference(next))
        plan.take([])
        #expect(try answer(plan, checkedBy: pem) == (exists ? "421" : "none"))
    }

    @Test func `A listener is closed while its first CA is being read`() throws {
        let (first, old) = try self.plan(tls: [:])
        var plan = first
        #expect(try answer(plan, checkedBy: nil).hasPrefix("n/r"))
        var new = old
        new.spec["tls"] = ["frontend": ["default": validation(["name": "ca"])]]
        plan.take([change(old, new)])
        #expect(try answer(plan, checkedBy: nil) == "none")
    }

    @Test func `A port's own setting replaces the default`() throws {
        let lenient = validation(["name": "ca"], mode: "AllowInsecureFallback")
        for own in [[:], lenient] as [JSON] {
            let frontend: JSON = [
                "default": validation(["name": "missing"]), "perPort": [["port": 80, "tls": own]],
            ]
            let (plan, checking) = try plan(tls: ["frontend": frontend])
            #expect(try answer(plan, checkedBy: nil).hasPrefix("n/r"))
            #expect(plan.ownReasons(checking).contains("ConfigurationChanged") == (own == lenient))
        }
    }

    @Test(
        arguments: [("AllowValidOnly", .ingress), ("AllowInsecureFallback", .shared)]
            as [(JSON, Routes.Handshake)])
    func `No client of an Ingress is asked for a certificate`(
        mode: JSON, expected: Routes.Handshake
    )
        throws
    {
        let (plan, _) = try plan(tls: [
            "frontend": ["default": validation(["name": "ca"], mode: mode)]
        ])
        let ingresses = makePlan([ingress("i", ["rules": [rule("a.t", "/", "own")]])]).router
        let routes = Routes(ingresses: ingresses, gateways: plan.router)
        let handshakes = ["a.t", "b.t"].map {
            routes.handshake(for: $0, onPort: 80, hasIngressCertificate: false)
        }
        #expect(handshakes == [expected, .listener])
    }

    @Test(
        arguments: [
            (["name": "missing"], "InvalidCACertificateRef"),
            (["name": "own", "kind": "Secret"], "InvalidCACertificateKind"),
            (["name": "ca", "namespace": "m"], "RefNotPermitted"),
        ] as [(JSON, String)])
    func `A listener without a usable CA is not served`(reference: JSON, reason: String) throws {
        let (plan, checking) = try plan(tls: ["frontend": ["default": validation(reference)]])
        #expect(plan.reasons(checking).prefix(3) == ["NoValidCACertificate", "Invalid", reason])
        #expect(try answer(plan, checkedBy: nil) == "none" && plan.wantedPorts.isEmpty)
    }

    @Test(
        arguments: [
            (["name": "own"], "ResolvedRefs"), (["name": "missing"], "InvalidClientCertificateRef"),
            (["name": "own", "group": "x"], "InvalidClientCertificateRef"),
            (["name": "own", "namespace": "m"], "RefNotPermitted"),
        ] as [(JSON, String)])
    func `The certificate for backends has a condition of its own`(reference: JSON, reason: String)
        throws
    {
        let (plan, checking) = try plan(tls: ["backend": ["clientCertificateRef": reference]])
        #expect(plan.ownReasons(checking) == ["Accepted", "Programmed", reason])
    }
}
