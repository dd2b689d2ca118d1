import Streams
import Testing

struct ServerURLTests {
    @Test(arguments: [
        ("", "/"), ("//check", "/check"), ("/a/./b//c/", "/a/b/c"), ("/../a/b/../c", "/a/c"),
        ("a%20b", "/a%20b"), ("/a/..", "/"),
    ])
    func pathsAreCleaned(path: String, expected: String) {
        #expect(ServerURL.cleaned(path) == expected)
        #expect(ServerURL.cleaned(expected) == expected)
    }

    @Test func partsAndDefaults() throws {
        let url = try #require(ServerURL("[::1]:6443/k8s//c-1/", defaultScheme: "https"))
        #expect([url.scheme, url.host, url.prefix] == ["https", "::1", "/k8s/c-1"])
        #expect(url.authority == "[::1]:6443")
        #expect(ServerURL("http://a.test", defaultScheme: "https")?.port == 80)
        for bad in ["", "https://", "ftp://a", "a:0", "a:65536", "a:b"] {
            #expect(ServerURL(bad, defaultScheme: "https") == nil)
        }
    }

    @Test(arguments: [
        ("localhost", "", true), ("[::1]", "", true), ("a.test", "", false), ("a.test", "*", true),
        ("api.a.test", "b.test, A.test", true), ("a.test", ".a.test", false),
        ("xa.test", "a.test", false), ("x.a.test", "*.a.test:443", true),
        ("a.test", "a.test:80", false), ("10.1.2.3", "10.0.0.0/8", true),
        ("10.1.2.3", "2.3", false), ("[fd00::1]", "[fd00::1]:443", true),
    ])
    func noProxy(server: String, list: String, isExempt: Bool) throws {
        let url = try #require(ServerURL(server, defaultScheme: "https"))
        #expect(ForwardProxy.isExempt(url, by: list) == isExempt)
    }
}
