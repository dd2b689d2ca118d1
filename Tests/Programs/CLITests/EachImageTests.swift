import CLI
import Host
import Testing

struct EachImageTests {
    private func run(_ operands: [String]) async -> (tried: [String], error: String?) {
        var tried: [String] = []
        do {
            try await forEachImage(operands, toBe: "imported") {
                tried.append($0)
                if $0.hasPrefix("bad") { throw HostError("no such file") }
            }
            return (tried, nil)
        } catch { return (tried, "\(error)") }
    }

    @Test func aFailureIsNamedAndStopsNoOther() async {
        let result = await run(["bad1", "a", "bad2", "a", "b"])
        #expect(result.tried == ["bad1", "a", "bad2", "b"])
        #expect(result.error == "2 of 4 could not be imported: bad1, bad2")
        #expect(await run(["a", "b"]).error == nil)
    }

    @Test func aSingleImageKeepsItsOwnError() async {
        #expect(await run(["bad"]).error == "no such file")
    }
}
