import Basics
import Crypto
import Dispatch
import GatewayKinds
import Host
import Kinds
import Logging
import Objects
import Store

/// A folder with a `RangeFile` for each range in use. Writers do not wait for the disk.
///
/// A copy that has missed a change is deleted, so a reader gets a state that once existed.
final class RangeCopies: Sendable {
    private struct Size {
        var listed: Int
        var appended: Int = 0
    }

    private static let backlogBytesMax: Int = 64 << 20

    private let folder: String
    private let log: Logger
    private let queue: DispatchQueue = DispatchQueue(label: "range-copies")
    /// Of the files that have every change, by name.
    private let sizes: Locked<[String: Size]> = Locked([:])
    private let backlog: Locked<(bytes: Int, lost: Set<String>)> = Locked((0, []))

    init(folder: String, log: Logger) {
        self.folder = folder
        self.log = log
    }

    /// Nil for a range that is not kept: all but a whole kind and a single Secret or ConfigMap.
    static func name(of range: KeyRange) -> String? {
        if range.end == .single {
            guard let kind = ResourceKind.parse(key: range.start)?.kind,
                kind == .secret || kind == .configMap
            else { return nil }
            return kind.singular + "-" + Bytes(SHA256.hash(data: range.start)).hex
        }
        return (Kinds.all + GatewayAPI.kinds).first { $0.prefix() == range }?.plural
    }

    /// Whether the file has missed a change and needs a new list.
    func isLost(_ name: String) -> Bool { backlog.withLock { $0.lost.contains(name) } }

    func has(_ name: String) -> Bool { Files.exists(file(name).path) }

    func replace(_ name: String, with keyValues: [KeyValue]) {
        backlog.withLock { _ = $0.lost.remove(name) }
        write(name, keyValues) { file in
            try Files.makeDirectories(self.folder)
            // A Secret that is polled seldom changes.
            let isSame: Bool = keyValues.count == 1 && file.read() == keyValues
            if isSame, self.sizes.withLock({ $0[name] }) != nil { return }
            let size: Int = try file.replace(with: keyValues)
            self.sizes.withLock { $0[name] = Size(listed: size) }
        }
    }

    func append(_ name: String, _ events: [Event]) {
        write(name, events.map(\.keyValue)) { file in
            guard var size = self.sizes.withLock({ $0[name] }) else { return }
            size.appended += try file.append(
                events, syncs: name == ResourceKind.networkPolicy.plural)
            if size.appended > max(size.listed, 1 << 20), let content = file.read() {
                size = Size(listed: try file.replace(with: content))
            }
            self.sizes.withLock { [size] in $0[name] = size }
        }
    }

    /// Includes every earlier write.
    func read(_ name: String) async -> [KeyValue]? {
        await onQueue { self.file(name).read() }
    }

    /// Deletes the other files, and returns once every earlier write is done.
    func keep(where isKept: @escaping @Sendable (String) -> Bool) async {
        await onQueue {
            // What cannot be listed now stays until the next call.
            guard let names = try? Files.entries(self.folder) else { return }
            for name in names where !isKept(name) { self.remove(name) }
        }
    }

    private func file(_ name: String) -> RangeFile { RangeFile(path: folder + "/" + name) }

    private func remove(_ name: String) {
        sizes.withLock { $0[name] = nil }
        Files.remove(file(name).path)
    }

    private func onQueue<Value: Sendable>(_ body: @escaping @Sendable () -> Value) async -> Value {
        await withCheckedContinuation { done in queue.async { done.resume(returning: body()) } }
    }

    private func write(
        _ name: String, _ content: [KeyValue],
        _ body: @escaping @Sendable (RangeFile) throws -> Void
    ) {
        let bytes: Int = content.reduce(0) { $0 + $1.key.count + $1.value.count }
        guard !isLost(name) else { return }
        guard backlog.withLock({ $0.bytes }) < Self.backlogBytesMax else {
            backlog.withLock { _ = $0.lost.insert(name) }
            return queue.async { self.remove(name) }
        }
        backlog.withLock { $0.bytes += bytes }
        queue.async {
            defer { self.backlog.withLock { $0.bytes -= bytes } }
            do { try body(self.file(name)) } catch {
                self.log.warning("cannot keep \(name) for a start without servers: \(error)")
                self.backlog.withLock { _ = $0.lost.insert(name) }
                self.remove(name)
            }
        }
    }
}
