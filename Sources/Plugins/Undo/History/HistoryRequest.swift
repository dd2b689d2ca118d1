public import Basics
public import Documents
public import Identity
package import Journal
import Kinds
import ObjectCache
public import Objects
public import Pipeline
import Rewinding
import Store

/// One call of the API under `/martlet/v1/`. See docs/reference/history.md.
///
/// `HistoryQuery` parses its parameters, `Caller` authorizes it, and `Wording` words its notes.
public struct HistoryRequest: Sendable {
    public static let pathPrefix: String = "/martlet/v1/"

    let pipeline: WritePipeline
    let caller: Caller
    /// Without it, `plan` is not served.
    public var planner: Planner?
    /// Without it, `why` knows neither ports nor logs.
    package var nodeQueries: (any NodeQueries)?
    /// Without it, the preview of an undo knows no backup.
    package var volumeBackups: VolumeBackup.Lister?
    /// A server shares one among its requests.
    package var recentPast: RecentPast
    /// Without it, a question about a part of the cluster reads as much as one about the whole.
    package var index: HistoryIndex?
    /// Without it, only the fixed limits bound an undo.
    package var memory: MemoryBudget?
    let query: HistoryQuery

    /// What `martlet changes` calls the writes of a `Rewind`.
    private(set) var undoCommand: String = "undo"
    /// Tells this call's commits from those of others.
    private let id: UInt64

    var user: UserInfo { caller.user }
    var touched: TouchedObjects? { caller.touched }
    var wording: Wording { Wording(namespace: query("namespace")) }
    var store: any Store { pipeline.cache.store }
    /// In a simulation, these are the simulated server's.
    var now: WallTime { pipeline.cache.wallTime }
    var random: BufferedRandom { BufferedRandom(pipeline.cache) }

    /// `touched` receives what the call reads and writes, also if it fails.
    public init(
        pipeline: WritePipeline, authorizer: any Authorizer, user: UserInfo,
        touched: TouchedObjects? = nil, query: @escaping @Sendable (String) -> String?
    ) {
        self.pipeline = pipeline
        caller = Caller(authorizer: authorizer, user: user, touched: touched)
        self.query = HistoryQuery(value: query, now: { pipeline.cache.wallTime })
        recentPast = RecentPast(pipeline.cache.store, now: { pipeline.cache.wallTime })
        id = BufferedRandom(pipeline.cache).next()
    }

    /// Refuses anonymous users and unknown calls without reading anything.
    public static func check(method: String, path: String, user: UserInfo) throws(APIError) {
        guard !user.groups.contains(UserInfo.unauthenticatedGroup) else { throw .unauthorized }
        let name = String(path.dropFirst(pathPrefix.count))
        let isPost: Bool = ["undo", "rewind", "restore", "move", "apply", "plan", "parse"].contains(
            name)
        guard method == (isPost ? "POST" : "GET") else { throw .methodNotAllowed() }
        guard
            isPost
                || ["history", "changes", "diff", "deleted", "revision", "export", "why"].contains(
                    name)
        else {
            throw .unknownPath
        }
    }

    public func respond(method: String, path: String, body: Bytes) async throws(APIError) -> JSON {
        try Self.check(method: method, path: path, user: user)
        let name = String(path.dropFirst(Self.pathPrefix.count))
        do {
            return try await call(name, body)
        } catch {
            // A compaction may have removed the oldest revisions while they were being read.
            guard error.code == 410 else { throw error }
            return try await call(name, body)
        }
    }

    private func call(_ name: String, _ body: Bytes) async throws(APIError) -> JSON {
        switch name {
        case "history": return try await history()
        case "diff": return try await diff(try await openPast())
        case "deleted": return try await deleted(try await openPast())
        case "revision": return try await revision(try await openPast())
        case "changes": return try await changes(try await openPast())
        case "why": return try await why()
        case "rewind": return try await rewind()
        case "undo": return try await undo()
        case "restore":
            var named: HistoryRequest = self
            named.undoCommand = "backup restore"
            return try await named.restore(body)
        case "move":
            var named: HistoryRequest = self
            named.undoCommand = "volume move"
            return try await named.move(body)
        case "apply": return try await apply(try Manifests.parse(body))
        case "plan": return try await plan(try Manifests.parse(body))
        case "export": return try await export(try await openPast())
        case "parse": return ["items": .array(try Manifests.parse(body))]
        default: throw .unknownPath
        }
    }

    func openPast() async throws(APIError) -> Past { try await Past(store, index: index) }

    func session(_ command: String) -> JournalEntry.Session {
        JournalEntry.Session(name: String(id), command: "martlet " + command)
    }
}
