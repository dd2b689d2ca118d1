import Basics
import Credentials
import Host
import HostFiles
import PKI
import Supervisor
import TestSupport
import Testing

struct RotationTests {
    private func authority() throws -> CertificatePair {
        var pair = try CertificateAuthority.create(commonName: "ca", now: .now()).pair
        pair.certificatePEM += "\n"
        return pair
    }

    @Test func onlyAChainFromATrustedAuthorityIsFollowed() throws {
        let (first, second, third) = (try authority(), try authority(), try authority())
        let stranger = try authority()
        let successors = [
            try Successor(stranger.certificatePEM, signedWith: stranger.keyPEM),
            try Successor(second.certificatePEM, signedWith: first.keyPEM),
            try Successor(third.certificatePEM, signedWith: second.keyPEM),
        ]
        #expect(
            Successor.extend(first.certificatePEM, by: successors)
                == first.certificatePEM + second.certificatePEM + third.certificatePEM)
        #expect(Successor.extend(third.certificatePEM, by: successors) == third.certificatePEM)
    }

    @Test func aFurtherAuthorityIsTrustedUntilTheOldOneIsRetired() throws {
        let folder = TemporaryDirectory()
        defer { folder.remove() }
        let directory = DataDirectory(folder.path)
        _ = try ClusterPKI(directory, now: .now())
        var state = try Authorities.installed(in: directory)
        let (old, clients) = (state.apiTrust, try authority().certificatePEM)
        state.files["api-ca.crt"] = old + clients
        state = try state.next(now: .now())
        let new = String(state.apiTrust.trimmingPrefix(old + clients))
        #expect(Successor.extend(old, by: state.successors) == old + new)
        state = try state.next(now: .now())
        #expect(state.apiTrust == new + old + clients)
        #expect(try state.next(now: .now()).apiTrust == new)
    }

    @Test func aStepThatWasHalfWrittenIsCompleted() throws {
        let folder = TemporaryDirectory()
        defer { folder.remove() }
        let directory = DataDirectory(folder.path)
        _ = try ClusterPKI(directory, now: .now())
        var state = try Authorities.installed(in: directory)
        for step in Authorities.Step.allCases {
            let before = try ClusterPKI(directory, now: .now()).api
            let trustedBefore = state.apiTrust
            state = try state.next(now: .now())
            try Files.write(
                try JoinCoding.encode(state), to: directory.pkiPath + "/rotation-pending.json")
            Files.remove(directory.pkiPath + "/api-ca.key")
            try AuthorityInstaller.installPending(in: directory)
            #expect(try Authorities.installed(in: directory).step == step)
            // A host that has taken the step and one that has not accept each other.
            let request = CertificateRequest(commonName: "host", isClient: true)
            let after = try ClusterPKI(directory, now: .now()).api
            #expect(try before.issue(request, now: .now()).isSigned(by: try directory.apiTrust()))
            #expect(try after.issue(request, now: .now()).isSigned(by: trustedBefore))
        }
        #expect(try !Files.entries(directory.pkiPath).contains { $0.hasSuffix(".next.key") })
    }
}
