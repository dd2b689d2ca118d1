import Basics
import GateCalls
import Testing

@Suite struct TunnelPathsTests {
    @Test(arguments: [
        "/metrics", "/metrics/cadvisor", "/pods/", "/healthz/ping", "/stats/summary", "/logs/",
        "/logs/a%20b/c.log", "/containerLogs/default/web/c", "/debug/pprof/heap",
    ])
    func `A listed path is passed on as it is`(path: String) {
        #expect(TunnelPaths.forProxy(path) == path)
        #expect(TunnelPaths.forProxy("/" + path) == path)
        #expect(!TunnelPaths.isForbidden(method: "GET", path: path))
    }

    @Test(arguments: [
        "", "/", "/martlet/backup/volumes/a", "//martlet/tunnel/park", "/%6dartlet/backup",
        "/streams/node/22", "/exec/a/b/c", "/metricsx", "/pods/x", "/logs/../martlet/backup",
        "/logs/%2e%2E/martlet", "/logs/a%2f..%2f..%2fmartlet", "/logs%2f../martlet",
        "/logs/../\u{301}", "/metrics\u{301}",
    ])
    func `Any other path is not`(path: String) {
        #expect(TunnelPaths.forProxy(path) == nil)
    }

    @Test func `No spelling that is passed on leads to one of Martlet's own calls`() {
        let pieces = ["/", "%2f", "..", "%2e", ".", "logs", "martlet", "%6dartlet"]
        var paths = ["/", "/logs"]
        for _ in 0..<4 { paths = paths.flatMap { path in pieces.map { path + $0 } } }
        let passed = paths.compactMap(TunnelPaths.forProxy)
        #expect(passed.count > 100)
        for path in passed {
            var cleaned: [Substring] = []
            for part in PercentCoding.decode(path).split(separator: "/") where part != "." {
                if part == ".." { _ = cleaned.popLast() } else { cleaned.append(part) }
            }
            #expect(cleaned.first == "logs", "\(path)")
        }
    }

    @Test(arguments: ["/martlet/backup/volumes/a", "//martlet/x", "/%6dartlet%2fx"])
    func `An agent takes its own calls only as POST`(path: String) {
        #expect(TunnelPaths.isForbidden(method: "GET", path: path))
        #expect(TunnelPaths.isForbidden(method: "HEAD", path: path))
        #expect(!TunnelPaths.isForbidden(method: "POST", path: path))
    }
}
