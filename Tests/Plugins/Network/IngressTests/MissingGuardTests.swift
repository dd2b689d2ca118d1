import Documents
import GatewayKinds
import IngressRoutes
import Kinds
import NetworkBudget
import Objects
import Reconciling
import Testing

/// A guard that does not fit into memory lets nothing through that it would have stopped.
struct MissingGuardTests {
    @Test func `The Ingresses of its namespace are closed, and no others`() {
        let sites = ["n", "m"].map { ingress("a", ["rules": [rule($0, "/", "web")]], in: $0) }
        var cluster = Cluster()
        cluster.move(to: sites + [MissingGuard.object(.ingress, namespace: "n")])
        #expect(cluster.plan.target("n", "/") == "closed" && cluster.plan.target("m", "/") == "web")
        #expect(cluster.plan.warnings("LimitExceeded").count == 1)
        cluster.move(to: sites)
        #expect(cluster.plan.target("n", "/") == "web")
    }

    @Test func `No broader rule of another namespace answers for it`() {
        let dropped = ingress("a", ["rules": [rule("n", "/admin", "web")]], in: "n")
        let standIn = MissingGuard.object(
            .ingress, namespace: "n", places: MissingGuard.places(in: dropped))
        var cluster = Cluster()
        cluster.move(to: [ingress("all", ["rules": [rule("", "/", "web")]], in: "m"), standIn])
        #expect(cluster.plan.target("n", "/admin/users") == "closed")
        #expect(
            cluster.plan.target("n", "/") == "web" && cluster.plan.target("m", "/admin") == "web")
    }

    @Test(arguments: [GatewayAPI.httpRoute, GatewayAPI.backendTLSPolicy])
    func `Routes reach no backend`(kind: ResourceKind) {
        let site = route("site", on: "g", backends: [["name": "web", "port": 80]])
        var plan = GatewayPlan([gateway("g"), service("web"), site])
        plan.take([change(nil, MissingGuard.object(kind, namespace: "other"))])
        #expect(!plan.reasons(site).contains("LimitExceeded"))
        let standIn = MissingGuard.object(kind, namespace: "n")
        plan.take([change(nil, standIn)])
        #expect(plan.reasons(site).contains("LimitExceeded"))
        plan.take([change(standIn, nil)])
        #expect(plan.reasons(site).contains("ResolvedRefs"))
    }
}
