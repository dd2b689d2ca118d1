import Basics
import Credentials
import Host
import HostFiles
import PKI
import TestSupport
import Testing

struct HostCredentialsTests {
    private let scratch = TemporaryDirectory()
    private var directory: DataDirectory { DataDirectory(scratch.path) }

    private func credentials() throws -> HostCredentials {
        HostCredentials(try CertificateAuthority.create(commonName: "ca", now: .now()))
    }

    @Test func `A proof holds only for its name, role, secret and cluster`() throws {
        let cluster = try credentials()
        var host = HostIdentity(name: "a1", role: .agent, address: IPAddress(v4: 0x0a00_0001))
        #expect(!cluster.recognizes(host))
        host.proof = cluster.proof(of: host)
        var (moved, renamed, promoted, successor) = (host, host, host, host)
        moved.address = IPAddress(v4: 0x0a00_0002)
        renamed.name = "a2"
        promoted.role = .server
        successor.secret = HostIdentity.newSecret()
        let verdicts = [host, moved, renamed, promoted, successor].map(cluster.recognizes)
        #expect(verdicts == [true, true, false, false, false])
        #expect(try !credentials().recognizes(host))
    }

    @Test(arguments: ["api-ca.crt", "api-ca.key"])
    func `A CA that has lost one of its files is not replaced`(name: String) throws {
        _ = try ClusterPKI(directory, now: .now())
        Files.remove("\(directory.pkiPath)/\(name)")
        let error = #expect(throws: HostError.self) { try ClusterPKI(directory, now: .now()) }
        #expect(error?.message.contains("\(name) is missing") == true)
        #expect(!Files.exists("\(directory.pkiPath)/\(name)"))
    }

    @Test func `A joining server gets the CAs, but not this host's own certificates`() throws {
        _ = try directory.layOutNew(ClusterShape(replicaCount: 1))
        try directory.issueCertificates()
        try directory.install(["node.key": [1], "rotation-pending.json": [2]])
        let names = Set(try SharedKeys(directory).read(etcd: nil).keys)
        #expect(names.isSuperset(of: ["ca.key", "peer-ca.key", "api-ca.key", "api-ca.crt"]))
        let own = ["client.key", "network.key", "node.key", "rotation-pending.json", "replica-1"]
        #expect(names.isDisjoint(with: own))
    }
}
