import AgentCore
import Basics
import Host
import Kinds
import Objects
import PodRuntime
import Views

/// Tells the servers which of a node's volumes have no directory on this machine.
///
/// A volume names its node, and a new machine with that name has none of the data. See
/// docs/internals/formats/volume-trash.md.
struct LostVolumeReport {
    private static let key: String = "martlet.io/lost-volumes"
    private static let countMax: Int = 200
    /// After an undo or a restore, a directory arrives a little later than its volume.
    private static let patienceMilliseconds: UInt64 = 10_000
    /// A Node that registers again has lost its annotations, so a loss is reported repeatedly.
    private static let repeatMilliseconds: UInt64 = 60_000

    private let storage: LocalStorage
    /// By the volume's UID.
    private var missingSince: [String: MonotonicTime] = [:]
    /// What the Node was last given.
    private var published: [String]?
    private var nextRepeat: MonotonicTime = .now()

    init(_ storage: LocalStorage) { self.storage = storage }

    var hasMissing: Bool { !missingSince.isEmpty }

    /// Looks for the directories, and writes the Node if the result has changed.
    mutating func update(_ volumes: [Object]) async throws {
        let used: [Object] = volumes.filter {
            LocalStorage.provisionedNode($0) == storage.nodeName
                && $0.annotation("martlet.io/volume-use") == "used"
                && CoreV1.PersistentVolume($0).status.phase == "Bound"
        }
        let folder: StorageFolder = storage.folder
        let missing: [String] = try await storage.host.blocking {
            try used.filter { volume in
                let stored: String = CoreV1.PersistentVolume(volume).spec.local.path
                let path: String = try folder.directory(of: volume) ?? stored
                return try !path.isEmpty && !Files.isPresent(path)
            }.map(\.uid)
        }
        let now: MonotonicTime = .now()
        missingSince = Dictionary(missing.map { ($0, missingSince[$0] ?? now) }) { old, _ in old }
        let lost: [String] = missingSince.filter {
            now.milliseconds(since: $0.value) >= Self.patienceMilliseconds
        }.keys.sorted()
        // An agent that has just started keeps its last report until it knows better.
        guard published != nil || lost.count == missing.count,
            lost != published || !lost.isEmpty && nextRepeat <= now
        else { return }
        let text: String = lost.prefix(Self.countMax).joined(separator: ",")
        try await storage.access.edit(.node, name: storage.nodeName) {
            $0.setAnnotation(Self.key, lost.isEmpty ? nil : text)
        }
        published = lost
        nextRepeat = now.advanced(milliseconds: Self.repeatMilliseconds)
    }
}
