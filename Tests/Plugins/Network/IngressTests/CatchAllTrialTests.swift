import Basics
import IngressRoutes
import Testing

private func trial(_ statuses: Int...) -> CatchAllTrial {
    statuses.reduce(CatchAllTrial.askAsStranger) {
        $0.next(after: CatchAllTrial.Answer(status: $1, contentType: nil))
    }
}

@Test func `Only a refusal of a stranger shows an authentication server`() {
    for status in [200, 204, 302, 307, 400, 404, 500] { #expect(trial(status) == .ended(.site)) }
    for status in [408, 429, 502, 503, 504] {
        #expect(trial(status) == .failed)
        #expect(trial(401, status) == .failed)
    }
}

@Test(arguments: [401, 403])
func `A site that refuses strangers at every path is not taken for a server`(refusal: Int) {
    #expect(trial(refusal, refusal) == .ended(.site))
    #expect(trial(refusal, 500) == .ended(.site))
    for beside in [200, 302, 404, refusal == 401 ? 403 : 401] {
        #expect(trial(refusal, beside) == .ended(.server))
    }
    // oauth2-proxy refuses a client that asks for JSON everywhere, but in another format.
    let json = CatchAllTrial.Answer(status: refusal, contentType: "application/json")
    #expect(trial(refusal).next(after: json) == .ended(.server))
}

@Test(arguments: [
    ("/oauth2/auth", "/oauth2/qzxj"), ("/verify", "/qzxj"), ("/", "/qzxj"),
    ("/v1.0/auth/", "/v1.0/qzxj/"), ("/api/check.json", "/api/qzxj.json"),
])
func `The stray path has the shape of the real one`(path: String, stray: String) {
    #expect(CatchAllTrial.strayPath(beside: Bytes(path.utf8)) == Bytes(stray.utf8))
}
