import Basics
import Credentials
import Host
import HostFiles
import Objects
import TestSupport
import Testing

struct RotationStepTests {
    private let scratch = TemporaryDirectory()
    private var directory: DataDirectory { DataDirectory(scratch.path) }

    init() throws {
        _ = try directory.layOutNew(ClusterShape(replicaCount: 1))
        try directory.issueCertificates()
    }

    private func installed() throws -> Authorities { try Authorities.installed(in: directory) }

    @Test func `An agent's copy of a step has no private key`() throws {
        let step = try installed().next(now: .now())
        #expect(step.forAgent.files == ["api-ca.crt": step.apiTrust])
    }

    @Test func `A step restarts the processes once, and stays pending until they serve`() throws {
        var installer = AuthorityInstaller(directory)
        var restarts = [installer.update(isSettled: true)]
        try installed().next(now: .now()).submit(to: directory)
        restarts += [installer.update(isSettled: true), installer.update(isSettled: false)]
        #expect(Files.exists(directory.pendingAuthoritiesPath))
        restarts.append(installer.update(isSettled: true))
        #expect(!Files.exists(directory.pendingAuthoritiesPath))
        #expect(restarts == [false, true, false, false])
    }

    @Test func `A server takes a newer step, ignores an older one and refuses a rival`() throws {
        let service = try RotationService(directory, store: try KeyspaceStore())
        let start = try installed()
        let (step, rival) = (try start.next(now: .now()), try start.next(now: .now()))
        for offered in [step, step, start] { try service.take(offered) }
        let refusal = #expect(throws: APIError.self) { try service.take(rival) }
        #expect(refusal?.code == 409)
        #expect(try service.newest().apiTrust == step.apiTrust)
    }

    @Test func `A step is complete when the slowest host has taken it`() async throws {
        let store = try KeyspaceStore()
        let service = try RotationService(directory, store: store)
        try await service.note(2, of: "s1")
        try await service.note(1, of: "a1")
        #expect(try await service.progress(of: ["s1", "a2"]) == ["s1": 2, "a2": 0])
        #expect(try await RotationService.isTakenByAll(1, in: store))
        #expect(try await !RotationService.isTakenByAll(2, in: store))
    }

    @Test func `A rotation stops at the step that was asked for, and never goes back`() async throws
    {
        var rotation = AuthorityRotation(directory.load())
        rotation.lastStep = .sign
        for _ in 0..<2 {
            try await rotation.run { _ in }
            #expect(try installed().serial == 2)
        }
        rotation.lastStep = .trust
        let wentBack = (try? await rotation.run { _ in }) != nil
        #expect(!wentBack)
        rotation.lastStep = .retire
        try await rotation.run { _ in }
        #expect(try installed().serial == 3)
    }
}
