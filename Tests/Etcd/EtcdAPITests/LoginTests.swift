import Basics
import EtcdAPI
import HTTP
import Keyspace
import TestSupport
import Testing

/// Many clients that log in at the same time: to check a password takes long.
@Suite(.timeLimit(.minutes(10)))
struct LoginTests {
    private static let password = Bytes("secret".utf8)

    private func withUsers(secret: Bytes = [2], _ body: (GRPCChannel) async throws -> Void)
        async throws
    {
        try await withServedStore { store, port in
            let auth = KeyspaceAuth(store)
            let hash = try #require(Bcrypt.hash(Self.password))
            let otherHash = try #require(Bcrypt.hash(Self.password))
            for change in [
                AuthChange.addUser(AuthState.root, passwordHash: hash),
                .grantRole(user: AuthState.root, role: AuthState.root),
                .addUser(bytes("b"), passwordHash: otherHash),
                .enable(secret: secret),
            ] { auth.change(change, by: store.keyspace.auth.permit(AuthState.root)) { _ in } }
            try await withChannel(port, body)
        }
    }

    private func logIn(
        _ channel: GRPCChannel, _ user: Bytes, _ password: Bytes
    ) async -> GRPCStatus? {
        let request = [10, UInt8(user.count)] + user + [18, UInt8(password.count)] + password
        return await channel.refusal("/etcdserverpb.Auth/Authenticate", request)
    }

    /// - Parameter meanwhile: when the first of them is answered.
    private func logIn(
        _ channel: GRPCChannel, _ user: Bytes, _ passwords: [Bytes],
        meanwhile: () async -> Void = {}
    ) async -> [GRPCStatus?] {
        await withTaskGroup(of: GRPCStatus?.self) { group in
            for password in passwords {
                group.addTask { await logIn(channel, user, password) }
            }
            guard let first = await group.next() else { return [] }
            await meanwhile()
            return await group.reduce(into: [first]) { $0.append($1) }
        }
    }

    @Test func `The first logins commit a missing secret`() async throws {
        try await withUsers(secret: []) { channel in
            let answers = await logIn(channel, bytes("b"), [Self.password, Self.password])
            #expect(answers == [nil, nil])
        }
    }

    @Test func `Logins with one password are one check`() async throws {
        try await withUsers { channel in
            let passwords = Array(repeating: Self.password, count: 400)
            let answers = await logIn(channel, bytes("b"), passwords)
            #expect(answers.allSatisfy { $0 == nil })
        }
    }

    @Test func `Who guesses a password leaves places to others`() async throws {
        try await withUsers { channel in
            let guesses = (0..<300).map { Bytes("guess \($0)".utf8) }
            let answers = await logIn(channel, bytes("b"), guesses) {
                #expect(await logIn(channel, AuthState.root, Self.password) == nil)
            }
            #expect(
                Set(answers.map { $0?.code }) == [.resourceExhausted, .invalidArgument])
        }
    }
}
