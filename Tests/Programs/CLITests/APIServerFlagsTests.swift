import APIServer
import Admission
import CLI
import HostFiles
import Pipeline
import Server
import SignIn
import Testing

struct APIServerFlagsTests {
    private func parse(_ more: [String], nodes: String? = nil) throws -> APIServerFlags {
        try APIServerFlags(
            arguments: ["--etcd-servers=http://127.0.0.1:1", "--cert-dir", "/keys"] + more,
            environment: nodes.map { [APIServerFlags.nodesVariable: $0] } ?? [:])
    }

    private func failure(_ more: [String], nodes: String? = nil) -> String {
        do {
            _ = try parse(more, nodes: nodes)
            return "no failure"
        } catch {
            return "\(error)"
        }
    }

    @Test func takesWhatEnvtestPasses() throws {
        let flags = try parse([
            "--allow-privileged", "", "--secure-port=4", "--secure-port=5", "--insecure-port=0",
            "--authorization-mode=Node", "--authorization-mode=RBAC", "-v", "3",
            "--disable-admission-plugins=ServiceAccount,Priority",
            "--disable-admission-plugins=PodSecurity",
            "--enable-admission-plugins=MutatingAdmissionPolicy",
        ])
        #expect(flags.process.port == 5)
        #expect(flags.process.keyPath == "/keys/apiserver.key")
        #expect(flags.process.disabledAdmission == [.serviceAccount, .priority, .podSecurity])
        #expect(flags.process.access.signIn.values == ["authorization-mode": "Node,RBAC"])
        #expect(flags.process.nodeCount == nil)
        #expect(flags.remarks == ["--v is ignored: the log has one level"])
    }

    @Test(arguments: [
        ("--token-auth-file=f", "--token-auth-file is not supported"),
        ("--enable-bootstrap-token-auth", "is not supported"),
        ("--audit-webhook-mode=batch", "--audit-webhook-mode"),
        ("--allow-privileged=false", "can only be true"), ("--secure-port=65536", "1 to 65535"),
        ("--secure-port", "needs a value"), ("stray", "not a flag"), ("--", "not a flag"),
        ("--bind-address=here", "not an IP address"),
        ("--service-cluster-ip-range=10.0.0.0/30", "/12 to /28"),
        ("--enable-admission-plugins=AlwaysPullImages", "no AlwaysPullImages"),
        ("--disable-admission-plugins=ResourceQuota", "cannot be turned off"),
    ])
    func refusesWhatItCannotDo(flag: String, reason: String) {
        #expect(failure([flag]).contains(reason))
    }

    @Test func readsTheNumberOfNodes() throws {
        #expect(try parse([], nodes: "").process.nodeCount == nil)
        #expect(try parse([], nodes: "0").process.nodeCount == 0)
        #expect(try parse([], nodes: "5000").process.nodeCount == 5_000)
        for text in ["5001", "-1", "yes"] {
            #expect(failure([], nodes: text).contains("0 to 5000"))
        }
    }

    /// Fails if a plugin's type is renamed.
    @Test(arguments: AdmissionSwitch.allCases) func eachSwitchRemovesPlugins(
        _ plugin: AdmissionSwitch
    ) {
        let all: AdmissionChain = .standard
        var chain: AdmissionChain = all
        plugin.turnOff(in: &chain)
        let removed: Int =
            all.mutators.count + all.validators.count - chain.mutators.count
            - chain.validators.count
        #expect(removed == ([.limitRanger, .serviceAccount, .priority].contains(plugin) ? 2 : 1))
    }
}
