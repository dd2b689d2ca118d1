import Basics
import Dispatch
package import Host
package import Logging
package import Store

/// Named lists of keys on disk, one `RangeFile` each, for a start while no server answers. Only
/// this user can read them.
///
/// Changes are written in the background, and a file always holds a state that once existed.
package final class LastKnownFolder: Sendable {
    /// What becomes of a file whose new content cannot be written.
    package enum FailedWrite: Sendable {
        /// It keeps its old content, and the write is tried again.
        case retry
        /// It is deleted, and is lost until the next `replace`.
        case delete
    }

    private struct List {
        /// Nil removes the file.
        var content: [KeyValue]?
        var number: Int
    }

    private struct Changes {
        var events: [Event] = []
        var syncs: Bool = false
    }

    private struct Size {
        var listed: Int
        var appended: Int = 0
        /// Of the list that `replace` was given, while the file holds just that.
        var hash: Int?
    }

    private struct State {
        /// What is not yet on disk, by name. A name's changes follow its list.
        var lists: [String: List] = [:]
        var changes: [String: Changes] = [:]
        var changeBytes: Int = 0
        var lastNumber: Int = 0
        /// Of the files that have every change.
        var sizes: [String: Size] = [:]
        var lost: Set<String> = []
        var isWriting: Bool = false
        var isErased: Bool = false
        var lastProblem: String?

        mutating func set(_ name: String, _ content: [KeyValue]?) {
            lastNumber += 1
            lists[name] = List(content: content, number: lastNumber)
            changes[name] = nil
        }
    }

    private static let changeBytesMax: Int = 64 << 20
    private static let retryDelay: DispatchTimeInterval = .seconds(5)

    private let path: String
    private let failedWrite: FailedWrite
    private let pause: DispatchTimeInterval
    private let log: Logger?
    /// Every change to the files happens here.
    private let queue: DispatchQueue = DispatchQueue(label: "last-known")
    private let state: Locked<State> = Locked(State())

    /// After a write, further changes gather for the time of `pause` and share the next one.
    package init(path: String, failedWrite: FailedWrite, pause: Duration = .zero, log: Logger?) {
        self.path = path
        self.failedWrite = failedWrite
        self.pause = .milliseconds(Int(pause.wholeMilliseconds))
        self.log = log
    }

    /// Whether the file has missed a change and needs a new list.
    func isLost(_ name: String) -> Bool { state.withLock { $0.lost.contains(name) } }

    func has(_ name: String) -> Bool {
        state.withLock { $0.lists[name].map { $0.content != nil } } ?? Files.exists(file(name).path)
    }

    /// The files on disk. Blocking.
    package func names() throws(FileError) -> [String] { try Files.entriesIfPresent(path) }

    /// Writes nothing if the file has this content already.
    package func replace(_ name: String, with content: [KeyValue]) {
        update { state in
            state.set(name, content)
            state.lost.remove(name)
        }
    }

    /// Adds to the list of the last `replace`. If the disk falls far behind, the file is lost.
    func append(_ name: String, _ events: [Event], syncs: Bool) {
        let bytes: Int = events.reduce(0) { $0 + $1.keyValue.key.count + $1.keyValue.value.count }
        update { state in
            guard !state.lost.contains(name) else { return }
            guard state.changeBytes < Self.changeBytesMax else {
                state.set(name, nil)
                state.lost.insert(name)
                return
            }
            state.changeBytes += bytes
            state.changes[name, default: Changes()].events += events
            state.changes[name]?.syncs = syncs
        }
    }

    package func remove(_ name: String) { update { $0.set(name, nil) } }

    /// The keys of the last `replace`, written or not. Nil for a file that is damaged, and an error
    /// for one that is missing or cannot be read. Blocking.
    package func list(_ name: String) throws(FileError) -> [KeyValue]? {
        if let list: List = state.withLock({ $0.lists[name] }) { return list.content }
        return try file(name).read()
    }

    /// The keys after every earlier change.
    func read(_ name: String) async -> [KeyValue]? {
        await onQueue {
            try? self.write()
            return try? self.file(name).read()
        }
    }

    /// Deletes the other files, and returns once every earlier write is done.
    func keep(where isKept: @escaping @Sendable (String) -> Bool) async {
        await onQueue {
            try? self.write()
            // What cannot be listed now stays until the next call.
            for name in (try? self.names()) ?? [] where !isKept(name) {
                self.state.withLock { if $0.lists[name] == nil { $0.set(name, nil) } }
            }
            try? self.write()
        }
    }

    /// Puts all changes on the disk. Blocking.
    package func flush() throws { try queue.sync { try write() } }

    /// Removes all files, also those that cannot be read, and writes none after that. Blocking.
    package func erase() throws {
        state.withLock { $0 = State(isErased: true) }
        try queue.sync {
            guard try Files.isPresent(path) else { return }
            Files.remove(path)
            try Files.sync(directory: Files.folder(of: path))
        }
    }

    private func file(_ name: String) -> RangeFile { RangeFile(path: path + "/" + name) }

    private func onQueue<Value: Sendable>(_ body: @escaping @Sendable () -> Value) async -> Value {
        await withCheckedContinuation { done in queue.async { done.resume(returning: body()) } }
    }

    private func update(_ change: (inout State) -> Void) {
        let isIdle: Bool = state.withLock { state in
            guard !state.isErased else { return false }
            change(&state)
            return !exchange(&state.isWriting, with: true)
        }
        if isIdle { queue.async { [weak self] in self?.writeUntilDone() } }
    }

    private func writeUntilDone() {
        let hasWork: Bool = state.withLock { state in
            state.isWriting = !state.lists.isEmpty || !state.changes.isEmpty
            return state.isWriting
        }
        guard hasWork else { return }
        let retries: Bool = (try? write()) == nil && failedWrite == .retry
        queue.asyncAfter(deadline: .now() + (retries ? Self.retryDelay : pause)) { [weak self] in
            self?.writeUntilDone()
        }
    }

    /// Tries every file, and throws the last failure. Lists go in descending order of their names.
    private func write() throws {
        let (lists, changes): ([String: List], [String: Changes]) = state.withLock { state in
            state.changeBytes = 0
            return (state.lists, exchange(&state.changes, with: [:]))
        }
        guard !lists.isEmpty || !changes.isEmpty else { return }
        var failure: (any Error)?
        var hasNewNames: Bool = false
        for name in Set(lists.keys).union(changes.keys).sorted(by: >) {
            do {
                if let list: List = lists[name], try write(list, as: name) { hasNewNames = true }
                if let later: Changes = changes[name] { try write(later, to: name) }
            } catch {
                failure = error
                if failedWrite == .delete { lose(name, unlessListedAfter: lists[name]) }
            }
        }
        do {
            if hasNewNames, try Files.isPresent(path) { try Files.sync(directory: path) }
        } catch {
            failure = error
        }
        let problem: String? = failure.map { "\($0)" }
        if state.withLock({ exchange(&$0.lastProblem, with: problem) }) != problem, let problem {
            log?.warning("cannot save objects for a start without a server: \(problem)")
        }
        if let failure { throw failure }
    }

    /// Whether the folder has changed.
    private func write(_ list: List, as name: String) throws -> Bool {
        var size: Size? = state.withLock { $0.sizes.removeValue(forKey: name) }
        var isSame: Bool = false
        if let content: [KeyValue] = list.content {
            let hash: Int = Self.hash(content)
            isSame = size?.hash == hash && Files.exists(file(name).path)
            if !isSame {
                try Files.makeDirectories(path)
                size = Size(listed: try file(name).replace(with: content), hash: hash)
            }
        } else {
            size = nil
            // A file that was never written needs no sync of the folder.
            isSame = (try? Files.isPresent(file(name).path)) == false
            Files.remove(file(name).path)
        }
        state.withLock { [size] state in
            state.sizes[name] = size
            if state.lists[name]?.number == list.number { state.lists[name] = nil }
        }
        return !isSame
    }

    private static func hash(_ content: [KeyValue]) -> Int {
        var hasher = Hasher()
        for entry in content {
            hasher.combine(entry.key)
            hasher.combine(entry.modRevision)
            hasher.combine(entry.value.count)
            unsafe entry.value.withUnsafeBytes { unsafe hasher.combine(bytes: $0) }
        }
        return hasher.finalize()
    }

    private func write(_ changes: Changes, to name: String) throws {
        guard var size: Size = state.withLock({ $0.sizes.removeValue(forKey: name) }) else {
            return
        }
        size.hash = nil
        size.appended += try file(name).append(changes.events, syncs: changes.syncs)
        if size.appended > max(size.listed, 1 << 20), let content = try file(name).read() {
            size = Size(listed: try file(name).replace(with: content))
            try Files.sync(directory: path)
        }
        state.withLock { [size] in $0.sizes[name] = size }
    }

    private func lose(_ name: String, unlessListedAfter failed: List?) {
        Files.remove(file(name).path)
        state.withLock { state in
            if let next: List = state.lists[name], next.number != failed?.number { return }
            (state.lists[name], state.changes[name]) = (nil, nil)
            state.lost.insert(name)
        }
    }
}
