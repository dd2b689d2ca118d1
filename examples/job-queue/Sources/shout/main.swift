// Adds a job, works until it is done, and prints its result: swift run shout STORE NUMBER TEXT
// STORE is a directory, or the http:// URL of a Martlet store or an etcd.
import Glibc
import JobQueue
import MartletStore

let arguments: [String] = CommandLine.arguments
guard arguments.count == 4, let id = Int(arguments[2]) else {
    print("usage: shout STORE NUMBER TEXT")
    exit(2)
}
let store: any KeyValueStore =
    arguments[1].hasPrefix("http://")
    ? try await StoreClient.connect([arguments[1]], security: .plaintext)
    : try await EmbeddedStore.open(arguments[1])
let queue: JobQueue = JobQueue(store)
try await queue.add(id, arguments[3])
try await withThrowingTaskGroup(of: Void.self) { tasks in
    tasks.addTask { try await queue.work { $0.uppercased() } }
    tasks.addTask { print(try await queue.result(of: id)) }
    defer { tasks.cancelAll() }
    try await tasks.next()
}
