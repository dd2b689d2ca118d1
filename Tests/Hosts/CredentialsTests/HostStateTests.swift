import Basics
import Credentials
import Host
import HostFiles
import TestSupport
import Testing

struct HostStateTests {
    private let scratch = TemporaryDirectory()
    private let start = WallTime.now()
    private var directory: DataDirectory { DataDirectory(scratch.path) }

    init() throws {
        _ = try directory.layOutNew(ClusterShape(replicaCount: 1))
        try directory.issueCertificates(now: start)
        _ = try AccessKeys(directory: directory).frontProxyAuthority()
    }

    private func day(_ number: Int64) -> WallTime { start.adding(seconds: number * 86_400) }

    private func warned(at time: WallTime) throws -> [String] {
        let layout = try directory.load().layout
        return try StoredCertificate.all(in: directory)
            .filter { $0.isInUse(layout) && $0.problem(at: time) != nil }.map(\.name)
    }

    @Test func everyIssuedCertificateIsWatched() throws {
        #expect(try warned(at: start) == [])
        let all = try StoredCertificate.all(in: directory).map(\.name)
        #expect(all.contains("pki/front-proxy-ca.pem") && all.contains("kubeconfig"))
        #expect(try warned(at: day(3_640)) == all)
    }

    @Test func aFailedRenewalIsTriedAgainSoon() throws {
        var renewal = CertificateRenewal(directory: directory, issuedAt: start)
        try Files.rename(directory.layoutPath, to: scratch.path + "/away")
        renewal.renewIfDue(now: day(340))
        try Files.rename(scratch.path + "/away", to: directory.layoutPath)
        #expect(try warned(at: day(340)) != [])
        renewal.renewIfDue(now: day(341))
        #expect(try warned(at: day(341)) == [])
    }

    @Test(arguments: ["service-account.key", "secrets.keys", "front-proxy-ca.pem", "rotation.json"])
    func aDanglingKeyIsNamed(name: String) throws {
        let path = "\(directory.pkiPath)/\(name)"
        Files.remove(path)
        try directory.load().requireReadableState()
        try Files.symbolicLink(path, to: "nowhere")
        let error = #expect(throws: HostError.self) {
            try directory.load().requireReadableState()
        }
        #expect(error?.message.contains(path) == true)
    }
}
