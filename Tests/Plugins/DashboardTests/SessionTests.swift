import Basics
import Dashboard
import Identity
import TestSupport
import Testing

struct SessionTests {
    private let ada = UserInfo(name: "ada", groups: ["staff"])
    private let clock: Locked<Int64>
    private let sessions: Sessions

    init() throws {
        let clock = Locked<Int64>(0)
        self.clock = clock
        sessions = Sessions(
            store: try KeyspaceStore(), trust: .init(authorities: ["old"], wasRotated: false)
        ) { WallTime(seconds: clock.withLock { $0 }) }
    }

    @Test func aSignInEndsWhenItsCAIsRetired() async throws {
        let store = try KeyspaceStore()
        func server(_ authorities: String...) -> Sessions {
            Sessions(store: store, trust: .init(authorities: authorities, wasRotated: true))
        }
        for maker in [server("old"), server("old", "new"), server("new", "old")] {
            let code = try await maker.makeLink(ada, token: nil)
            #expect(try await server("new").redeem(code) == nil)
            let token = try #require(try await maker.redeem(code))
            #expect(await server("new", "old\n").authenticate(token) == ada)
            #expect(await server("new").authenticate(token) == nil)
        }
    }

    @Test func aLinkWorksOnce() async throws {
        let code = try await sessions.makeLink(ada, token: nil)
        #expect(await sessions.authenticate(code) == nil)
        let token = try #require(try await sessions.redeem(code))
        #expect(try await sessions.redeem(code) == nil)
        #expect(await sessions.authenticate(token) == ada)
        try await sessions.end(token)
        #expect(await sessions.authenticate(token) == nil)
    }

    @Test func linksAndSessionsExpire() async throws {
        let (used, late) = (
            try await sessions.makeLink(ada, token: nil),
            try await sessions.makeLink(ada, token: nil)
        )
        let token = try #require(try await sessions.redeem(used))
        clock.withLock { $0 = 300 }
        #expect(try await sessions.redeem(late) == nil)
        #expect(await sessions.authenticate(token) == ada)
        clock.withLock { $0 = 8 * 3600 }
        #expect(await sessions.authenticate(token) == nil)
    }

    @Test func aSessionEndsWithItsCertificate() async throws {
        let code = try await sessions.makeLink(ada, token: nil, until: 100)
        let token = try #require(try await sessions.redeem(code))
        #expect(await sessions.authenticate(token) == ada)
        clock.withLock { $0 = 100 }
        #expect(await sessions.authenticate(token) == nil)
    }

    @Test func aTokenIsNotExchangedForALongerSession() async throws {
        let code = try await sessions.makeLink(ada, token: "short-lived")
        #expect(try await sessions.redeem(code) == "short-lived")
    }
}
