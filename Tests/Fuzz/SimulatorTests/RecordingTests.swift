import Basics
import Documents
import Glibc
import Simulator
import Testing

@Suite struct RecordingTests {
    private func options(_ name: String) -> Simulation.Options {
        var options = Simulation.Options(seed: 3)
        options.steps = 2_000
        options.scratchDirectory = ScratchDirectory.make(name: "martlet-\(name)-\(getpid())")
        return options
    }

    @Test func recordingChangesNothing() throws {
        let (plain, recorded) = (options("plain"), options("recorded"))
        defer { for used in [plain, recorded] { ScratchDirectory.remove(used.scratchDirectory) } }
        #expect(try Recording(recorded).result.get() == Simulation(plain).run())
    }

    @Test(arguments: [0, 1_500]) func pageHasTheViolation(step: Int) throws {
        var options = options("crash-\(step)")
        defer { ScratchDirectory.remove(options.scratchDirectory) }
        options.crashStep = step
        let markup = "</script><!--"
        let page = Recording(options).page(command: markup)
        let tag = Bytes(#"script id="run" type="application/json">"#.utf8)
        let parts = page.split(separator: UInt8(ascii: "<"))
        let element = try #require(parts.first { $0.starts(with: tag) })
        let run = try JSON.parse(Bytes(element.dropFirst(tag.count)))
        #expect(run["command"]?.stringValue == markup)
        #expect(run.path("violation", "kind")?.stringValue == "crash")
        #expect(run["steps"]?.intValue == Int64(step))
        #expect(run["operations"]?.elements.isEmpty == (step == 0))
    }
}
