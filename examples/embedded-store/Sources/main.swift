// Counts its own runs in a durable store: swift run embedded-store [DIRECTORY]
import MartletStore

struct Run: Codable {
    var number: Int
    var arguments: [String]
}

let directory: String = CommandLine.arguments.dropFirst().first ?? "data"
let store: EmbeddedStore = try await .open(directory, keptRevisions: 100)
let runs: Keys = .prefix("runs/")
let changes: Changes = try store.watch(runs)

try await store.transaction { work in
    let number: Int = (try await work.get("count", as: Int.self) ?? 0) + 1
    try work.put("count", encoding: number)
    // Big-endian numbers sort in order.
    let digits: [UInt8] = [24, 16, 8, 0].map { UInt8(truncatingIfNeeded: number >> $0) }
    let run = Run(number: number, arguments: Array(CommandLine.arguments.dropFirst()))
    try work.put("runs/".keyBytes + digits, encoding: run)
}
for try await case .put(let entry) in changes.prefix(1) {
    print("run number \(try entry.decode(Run.self).number)")
}

// Only the newest ten runs are kept.
if try await store.count(runs) > 10,
    let older = try await store.range(runs, limit: 10, reversed: true).rest
{
    try await store.delete(older)
}
try await store.close()
