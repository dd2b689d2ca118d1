import CLI
import Documents
import Kubeconfigs
import Testing

struct GrantedKubeconfigTests {
    private func config(_ server: String, _ entry: JSON = [:]) throws -> GrantedKubeconfig {
        try GrantedKubeconfig(server: server, cluster: KubeconfigEntry(json: entry), published: nil)
    }

    @Test func anAddressThatOthersCannotUseIsNamed() throws {
        for host in ["127.0.0.2", "localhost", "[::1]"] {
            #expect(try config("https://\(host):6443").warnings.count == 1)
        }
        #expect(try config("https://api.test:6443").warnings.isEmpty)
        #expect(throws: (any Error).self) { try config("http://api.test:8001") }
    }

    @Test func theGrantorsProxyIsNotHandedOver() throws {
        let made = try config("https://api.test", ["proxy-url": "http://me:secret@proxy.test"])
        let text = made.document(user: "ann", token: "t", namespace: nil).description
        #expect(!text.contains("secret"))
        #expect(made.warnings.count == 1)
    }
}
