import Basics
import CLI
import Configuration
import HostFiles
import HostPlan
import Testing

struct SupervisedCommandTests {
    private func lines(_ random: inout SeededRandom) -> [[String]] {
        let layout = ClusterLayout.new(ClusterShape(), random: &random)
        return HostProcess.local(layout, isSimulated: false).map { $0.arguments(dataDir: "/a b") }
    }

    @Test func everyChildSkipsTheParser() {
        var random = SeededRandom(seed: 1)
        for line in lines(&random) { #expect(SupervisedCommand(line) != nil, "\(line)") }
    }

    @Test func itAcceptsOnlyWhatTheParserReadsAlike() throws {
        var random = SeededRandom(seed: 97)
        let lines = lines(&random)
        let words = lines.flatMap { $0 } + ["--help", "--", "-1", "+2", "010", "--witness", "up"]
        var accepted = 0
        for round in 0..<600 {
            var line = lines[round % lines.count]
            let place = Int.random(in: line.indices, using: &random)
            let new = words.shuffled(using: &random).prefix(.random(in: 0...2, using: &random))
            line.replaceSubrange(place...place, with: new)
            guard let child = SupervisedCommand(line) else { continue }
            accepted += 1
            let parsed = try #require(try Invocation(line).configuration())
            var role = SupervisedCommand.Role.network
            if let number = parsed.flags.value(of: "replica").flatMap({ Int($0) }) {
                role = .server(replica: number)
            }
            if let node = parsed.flags.value(of: "node") { role = .agent(node: node) }
            #expect(child.role == role, "\(line)")
            #expect(DataDirectory(child.dataDir) == parsed.specification.directory, "\(line)")
        }
        #expect(accepted > 10)
    }
}
