// Compares the embedded store with SQLite through GRDB, in a new folder that it leaves behind:
// swift run -c release --package-path tools/programs/embedded-bench embedded-bench FOLDER
import Foundation
import MartletStore

let keyCount: Int = 100_000
let scanLength: Int = 100
let value: [UInt8] = (0..<256).map { _ in .random(in: .min ... .max) }

func key(_ number: Int) -> String { "key/\(1_000_000 + number)" }

enum Load: String, CaseIterable {
    case put, get, scan

    func run(on subject: some Subject, key: String) async throws {
        switch self {
        case .put: try await subject.put([key], value)
        case .get:
            let bytes: Int = try await subject.get(key)
            precondition(bytes == value.count)
        case .scan:
            let bytes: Int = try await subject.scan(from: key, limit: scanLength)
            precondition(bytes == scanLength * value.count)
        }
    }

    /// Calls a second, over two seconds.
    func rate(on subject: some Subject, tasks: Int) async throws -> Int {
        let start: ContinuousClock.Instant = .now
        let calls: Int = try await withThrowingTaskGroup(of: Int.self) { group in
            for _ in 0..<tasks {
                group.addTask {
                    var calls: Int = 0
                    while start.duration(to: .now) < .seconds(2) {
                        try await run(on: subject, key: key(.random(in: 0...keyCount - scanLength)))
                        calls += 1
                    }
                    return calls
                }
            }
            return try await group.reduce(0, +)
        }
        return Int(Double(calls) / (start.duration(to: .now) / .seconds(1)))
    }
}

guard CommandLine.arguments.count == 2, mkdir(CommandLine.arguments[1], 0o700) == 0 else {
    print("give the path of a folder that does not exist yet")
    exit(64)
}
let folder: String = CommandLine.arguments[1]
let store: EmbeddedStore = try await .open(folder + "/martlet", keptRevisions: 10_000)
let subjects: [any Subject] = [Martlet(store: store), try SQLite(path: folder + "/sqlite")]
for subject in subjects {
    for first in stride(from: 0, to: keyCount, by: 100) {
        try await subject.put((first..<first + 100).map(key), value)
    }
}
print("| calls a second | Martlet | SQLite | ratio |\n|---|---|---|---|")
for load in Load.allCases {
    for tasks in [1, 16] {
        var rates: [[Int]] = [[], []]
        for _ in 0..<3 {
            for (place, subject) in subjects.enumerated() {
                rates[place].append(try await load.rate(on: subject, tasks: tasks))
            }
        }
        let (own, peer): (Int, Int) = (rates[0].sorted()[1], rates[1].sorted()[1])
        let ratio = String(format: "%.2f", Double(own) / Double(peer))
        print("| \(load), \(tasks) at a time | \(own) | \(peer) | \(ratio) |")
    }
}
try await store.close()
