// Counts its own runs in a durable store: swift run embedded-store [DIRECTORY]
import MartletStore

let store: EmbeddedStore = try await .open(CommandLine.arguments.dropFirst().first ?? "data")
let changes: Changes = try store.watch("runs")

var isCounted: Bool = false
while !isCounted {
    let old: Entry? = try await store.get("runs")
    let count: Int = old.flatMap { Int($0.text) } ?? 0
    isCounted = try await store.compareAndSwap(
        "runs", revision: old?.revision, to: String(count + 1).utf8)
}

for try await case .put(let entry) in changes.prefix(1) { print("run number \(entry.text)") }
try await store.close()
