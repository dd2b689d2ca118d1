import Basics
import Documents
import HTTP
import Identity
import NIOPosix
import Pipeline
import SignIn
import Streams
import TestSupport
import Testing

/// What identity providers and webhooks expect of kube-apiserver.
@Suite(.serialized, .timeLimit(.minutes(5))) struct OutsideCallTests {
    private func post(to server: SignInServer, _ path: String) async throws -> JSON {
        let bundle = Base64.encode(Bytes(server.authorityPEM.utf8))
        let endpoint = WebhookEndpoint(
            clientConfig: ["url": .string(server.url + path), "caBundle": .string(bundle)])
        let client = BackendClient(group: MultiThreadedEventLoopGroup.singleton)
        return try await endpoint.post(["ask": 1], using: client, timeoutSeconds: 60)
    }

    @Test func aProviderGetsAUserAgentAndMayRedirect() async throws {
        try await SignInServer.run { server in
            server.answer("/keys", [:], status: 301, headers: ["location": "moved/keys?v=2"])
            server.answer("/moved/keys", ["keys": [server.key.published]])
            let user = try await server.service().user(server.token())
            #expect(user?.name == "id:ada")
            for path in [SignInServer.discovery, "/keys", "/moved/keys"] {
                #expect(server.calls(path).map(\.userAgent) == ["kube-apiserver (martlet)"])
            }
        }
    }

    @Test(arguments: [301, 302, 303, 307, 308])
    func aRedirectKeepsTheBodyOnlyIfItSaysSo(status: Int) async throws {
        try await SignInServer.run { server in
            server.answer("/old", [:], status: status, headers: ["location": server.url + "/new"])
            server.answer("/new", ["answer": 2])
            #expect(try await post(to: server, "/old") == ["answer": 2])
            let call = try #require(server.calls("/new").first)
            #expect(call.userAgent == "kube-apiserver-admission")
            #expect(
                [call.method, call.body] == (status < 307 ? ["GET", ""] : ["POST", #"{"ask":1}"#]))
        }
    }

    @Test func aRedirectNeitherLoopsNorLeavesTLS() async throws {
        try await SignInServer.run { server in
            let plain = server.url.replacing("https", with: "http") + "/plain"
            for (path, location, cause) in [
                ("/loop", "/loop", "stopped after 10 redirects"), ("/down", plain, "an https URL"),
            ] {
                server.answer(path, [:], status: 307, headers: ["location": location])
                let error = await #expect(throws: WebhookFailure.self) {
                    try await post(to: server, path)
                }
                #expect(error?.description.hasSuffix(cause) == true)
            }
            #expect(server.calls("/loop").count == 10)
        }
    }

    @Test func credentialsStayWithTheirServer() async throws {
        try await SignInServer.run { server in
            try await SignInServer.run { other in
                server.answer("/a", [:], status: 307, headers: ["location": "/b"])
                server.answer("/b", [:], status: 307, headers: ["location": other.url + "/c"])
                let port = try #require(ServerURL(server.url, defaultScheme: "https")).port
                _ = try await BackendClient(group: MultiThreadedEventLoopGroup.singleton).call(
                    HTTPClientRequest(target: "/a", headers: ["authorization": "Bearer plum"]),
                    to: .address(host: "127.0.0.1", port: port), tls: .unverified,
                    timeoutMilliseconds: 60_000)
                #expect(server.calls("/b").map(\.authorization) == ["Bearer plum"])
                #expect(other.calls("/c").map(\.authorization) == [nil])
            }
        }
    }

    @Test(arguments: [("0", 11), ("3600", 1), ("soon", 1)])
    func retryAfterIsHonouredWithinTheTimeout(delay: String, calls: Int) async throws {
        try await SignInServer.run { server in
            server.answer("/busy", [:], status: 429, headers: ["retry-after": delay])
            await #expect(throws: WebhookFailure.self) { try await post(to: server, "/busy") }
            #expect(server.calls("/busy").count == calls)
        }
    }

    @Test(arguments: [("accounts.google.com", true), ("accounts.example.test", false)])
    func onlyGoogleMayLeaveOutTheScheme(name: String, isAccepted: Bool) async throws {
        try await SignInServer.run { server in
            // The issuer is only a name: the discovery document and the keys are the mock's.
            let url = JSON.string("https://" + name)
            server.answer(SignInServer.discovery, server.document.replacing(["issuer": url]))
            let issuer: JSON = [
                "url": url, "discoveryURL": .string(server.url + SignInServer.discovery),
                "audiences": ["cluster"], "certificateAuthority": .string(server.authorityPEM),
            ]
            let service = try server.service(["issuer": issuer])
            #expect(try await service.user(server.token(["iss": url]))?.name == "id:ada")
            let user = try? await service.user(server.token(["iss": .string(name)]))
            #expect((user?.name == "id:ada") == isAccepted)
        }
    }

    @Test func aProviderIsNamedForAsLongAsItFails() async throws {
        try await SignInServer.run { server in
            let service = try server.service()
            #expect(await service.providerProblems(withinSeconds: 60) == [])
            server.answer("/keys", [:], status: 403)
            #expect(
                await service.providerProblems(withinSeconds: 60) == [
                    "cannot read the keys of OIDC provider \(server.url): "
                        + "\(server.url)/keys: status 403"
                ])
            server.publish([server.key])
            #expect(await service.providerProblems(withinSeconds: 60) == [])
        }
    }
}
