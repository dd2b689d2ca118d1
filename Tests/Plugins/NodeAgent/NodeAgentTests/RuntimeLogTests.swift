import Basics
import CRI
import Glibc
import Host
import Resources
import Testing

@Suite final class RuntimeLogTests {
    private let directory = "/tmp/martlet-logs-\(UInt64.random(in: .min ... .max))"

    deinit { Files.remove(directory) }

    /// The size of each file in the folder, by its name.
    private func sizes(in folder: String) throws -> [String: Int] {
        var sizes: [String: Int] = [:]
        for name in try Files.entriesIfPresent(folder) {
            var status = stat()
            #expect(unsafe lstat("\(folder)/\(name)", &status) == 0)
            sizes[name] = status.st_size
        }
        return sizes
    }

    @Test func aLowerLimitDropsTheOldestFiles() throws {
        try Files.makeDirectories(directory)
        var limits = try NodeSettings(
            arguments: ["container-log-max-size=1Ki", "container-log-max-files=9"]
        ).containerLogs
        for round in 1...11 {
            if round == 11 {
                #expect(try sizes(in: directory).count == 8)
                limits.filesMax = 3
            }
            try Files.write(Bytes(repeating: 0, count: 1_024 + round), to: directory + "/0.log")
            #expect(RuntimeLog.rotate(directory + "/0.log", limits))
        }
        #expect(try sizes(in: directory) == ["0.log.1": 1_035, "0.log.2": 1_034])
    }

    @Test(arguments: 1...8 as ClosedRange<UInt64>)
    func rotatingOnlyWhenDueEqualsTryingEveryTime(seed: UInt64) throws {
        var random = SeededRandom(seed: seed)
        let (fast, plain) = (directory + "/fast", directory + "/plain")
        var answers: Set<Bool> = []
        for _ in 0..<60 {
            // The runtime has not always opened a new file by the next look.
            let isWritten = random.chance(3, in: 4)
            let size = random.chance(1, in: 4) ? 0 : LogLimits().bytesMax - 2 + random.below(6)
            for folder in [fast, plain] where isWritten {
                try Files.makeDirectories(folder)
                try Files.write([], to: folder + "/0.log")
                #expect(unsafe truncate(folder + "/0.log", size) == 0)
            }
            let mustReopen = RuntimeLog.rotate(plain + "/0.log")
            #expect(RuntimeLog.isDue(fast + "/0.log") == mustReopen)
            if mustReopen { #expect(RuntimeLog.rotate(fast + "/0.log")) }
            let left = try sizes(in: fast)
            #expect(try sizes(in: plain) == left)
            #expect(left.count <= 5 && left["0.log", default: 0] <= LogLimits().bytesMax)
            answers.insert(mustReopen)
        }
        #expect(answers == [true, false])
    }
}
