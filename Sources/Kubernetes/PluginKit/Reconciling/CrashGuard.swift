public import Basics
import CCrashGuard
import Glibc
import Host
public import Logging
public import Objects
import Store

/// Records which object a thread was processing when it crashed. After the second crash on an
/// object, the restarted process skips it until it changes.
public final class CrashGuard: Sendable {
    public static let eventReason: String = "SkippedAfterCrash"

    private let name: String
    private let path: String?
    private let file: Int32
    private let crashes: Locked<CrashLog>
    private let warned: Locked<Set<String>> = Locked([])

    /// Keeps its records in `directory/NAME.crashes`. Without a directory it records nothing.
    public init(directory: String?, name: String, log: Logger = .silent) {
        let path: String? = directory.map { "\($0)/\(name).crashes" }
        var file: Int32 = -1
        if let directory, let path {
            try? Files.makeDirectories(directory)
            file = unsafe open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0o600)
            if file < 0 {
                log.warning("\(name): cannot record crashes in \(path): \(errnoText(errno))")
            }
        }
        self.name = name
        self.path = path
        self.file = file
        let recorded: Bytes = path.flatMap { try? Files.read($0) } ?? []
        let recent = CrashLog(recorded)
        let kept: Bytes = recent.bytes
        if kept != recorded, ftruncate(file, 0) == 0 { _ = unsafe write(file, kept, kept.count) }
        crashes = Locked(recent)
    }

    deinit {
        if file >= 0 { close(file) }
    }

    /// Runs `body`, or returns nil if the object is skipped.
    @discardableResult
    public func run<Value>(_ object: Object, _ body: () -> Value) -> Value? {
        let subject: String = Self.subject(object)
        return skippers(of: subject).isEmpty ? .some(attribute(to: name, subject, body)) : nil
    }

    public func skips(_ object: Object) -> Bool {
        !skippers(of: object).isEmpty
    }

    /// The message for a Warning event about a skipped object; nil after the first call.
    public func takeWarning(for object: Object) -> String? {
        guard let message: String = warning(for: object) else { return nil }
        return warned.withLock { $0.insert(Self.subject(object)).inserted } ? message : nil
    }

    func warning(for object: Object) -> String? {
        let components: String = skippers(of: object).sorted().joined(separator: ", ")
        guard !components.isEmpty else { return nil }
        return "\(components) crashed twice on this object and skips it until it changes"
    }

    static func subject(_ object: Object) -> String {
        CrashLog.subject(key: object.key, revision: object.revision)
    }

    var skipsAnything: Bool { crashes.withLock { !$0.skipped.isEmpty } }

    func skippers(of object: Object?) -> Set<String> {
        guard let object, skipsAnything else { return [] }
        return skippers(of: Self.subject(object))
    }

    func skippers(of subject: String) -> Set<String> {
        crashes.withLock { $0.skipped[subject] ?? [] }
    }

    func attribute<Value>(to component: String, _ subject: String, _ body: () -> Value) -> Value {
        enter(component, subject)
        defer { leave() }
        return body()
    }

    func enter(_ component: String, _ subject: String) {
        guard file >= 0 else { return }
        // Passing a String directly would copy it to the heap.
        unsafe component.withCString { component in
            unsafe subject.withCString { unsafe martlet_guard_enter(file, component, $0) }
        }
    }

    func leave() {
        if file >= 0 { martlet_guard_leave() }
    }

    /// Moves the local records to the store and reads those of all servers, so that crashes
    /// count across changes of leader.
    func share(through store: any Store) async throws(StoreError) {
        let key = Bytes("/martlet/crashes/\(name)".utf8)
        let local: Bytes = path.flatMap { try? Files.read($0) } ?? []
        while true {
            let shared: KeyValue? = try await store.range(RangeRequest(.key(key))).keyValues.first
            let merged = CrashLog((shared?.value ?? []) + local)
            crashes.withLock { $0 = merged }
            if local.isEmpty { return }
            let request = CommitRequest(
                guards: [.modRevision(key: key, equals: shared?.modRevision ?? 0)],
                mutations: [.put(key: key, value: merged.bytes, lease: 0)])
            if case .committed = try await store.commit(request) { break }
        }
        _ = ftruncate(file, 0)
    }
}
