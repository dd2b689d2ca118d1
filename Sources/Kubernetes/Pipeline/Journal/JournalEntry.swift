public import Basics
import Documents
public import Store

/// When a commit was made, and who wrote which of its keys. See docs/internals/formats/journal.md.
///
/// Every commit overwrites one key, so the journal is that key's history and is compacted with
/// the changes that it describes.
public struct JournalEntry: Sendable, Equatable {
    /// One run of a client, which may make many commits.
    public struct Session: Sendable, Hashable {
        private static let commandBytesMax: Int = 48

        public let id: Int64
        /// Such as `kubectl apply`, as the client gave it. May be empty.
        public let command: String

        /// Keeps a checksum of `name`, and the start of `command` as printable ASCII.
        public init(name: String, command: String) {
            id = Int64(CRC32C.checksum(Bytes(name.utf8)))
            let shown: Bytes = command.utf8.prefix(Self.commandBytesMax).filter {
                (0x20..<0x7f).contains($0)
            }
            self.command = String(decoding: shown, as: UTF8.self)
        }

        init?(author json: JSON) {
            guard let number: Int64 = json["session"]?.intValue else { return nil }
            id = number
            command = json["command"]?.stringValue ?? ""
        }
    }

    public struct Author: Sendable, Hashable {
        public let user: String
        public let manager: String
        /// A component of the cluster, as opposed to an API client.
        public let isController: Bool
        public var session: Session?
        /// Nil for a component, and in the entries of releases before 0.6.
        package var nature: WriteNature?

        public init(user: String, manager: String, isController: Bool) {
            self.user = user
            self.manager = manager
            self.isController = isController
        }

        init(_ json: JSON) {
            user = json["user"]?.stringValue ?? ""
            manager = json["manager"]?.stringValue ?? ""
            isController = json["controller"] == true
            session = Session(author: json)
            nature = json["nature"]?.stringValue.map { WriteNature(rawValue: $0) ?? .state }
        }
    }

    public static let key: Bytes = Bytes("/martlet/journal".utf8)
    /// Frequent writes that name their own time and source.
    private static let omittedPrefixes: [Bytes] = [
        Bytes("/registry/events/".utf8), Bytes("/registry/leases/kube-node-lease/".utf8),
    ]

    public let time: WallTime
    /// The number of mutations that follow the entry in its commit.
    public private(set) var count: Int64 = 0
    private struct Share: Equatable {
        let author: Author
        var keyHashes: [Int64]
    }

    /// In the order of user names. A commit has few authors.
    private var shares: [Share] = []

    public init(time: WallTime) { self.time = time }

    /// Nil for a value in an unknown format.
    public init?(_ value: Bytes) {
        guard let json: JSON = try? JSON.parse(value), json["format"] == 1,
            let microseconds: Int64 = json["time"]?.intValue
        else { return nil }
        time = WallTime(microseconds: microseconds)
        count = json["count"]?.intValue ?? 0
        for author in json["authors"]?.elements ?? [] {
            guard let keys: [JSON] = author["keys"]?.elements else { continue }
            shares.append(Share(author: Author(author), keyHashes: keys.compactMap(\.intValue)))
        }
    }

    public mutating func add(_ mutations: [CommitRequest.Mutation], by author: Author) {
        count += Int64(mutations.count)
        for mutation in mutations {
            switch mutation {
            case .put(let key, _, _), .delete(let key):
                if Self.omittedPrefixes.contains(where: { key.hasPrefix($0) }) { continue }
                let hash = Int64(CRC32C.checksum(key))
                if let index: Int = shares.firstIndex(where: { $0.author == author }) {
                    shares[index].keyHashes.append(hash)
                } else {
                    let place: Int? = shares.firstIndex { $0.author.user > author.user }
                    shares.insert(
                        Share(author: author, keyHashes: [hash]), at: place ?? shares.count)
                }
            }
        }
    }

    /// The API client that made the commit; nil if components of the cluster did.
    public var client: Author? { shares.first { !$0.author.isController }?.author }

    public func author(of key: Bytes) -> Author? {
        let hash = Int64(CRC32C.checksum(key))
        return shares.first { $0.keyHashes.contains(hash) }?.author
    }

    /// The commit with this entry in front, if there is anything to record.
    public func leading(_ request: CommitRequest) -> CommitRequest {
        guard !shares.isEmpty else { return request }
        var text: Bytes = []
        text.reserveCapacity(224)
        func write(_ prefix: String, _ value: JSON) {
            text += prefix.utf8
            value.write(to: &text)
        }
        write(#"{"format":1,"time":"#, .integer(time.microseconds))
        write(#","count":"#, .integer(count))
        for (index, share) in shares.enumerated() {
            write(
                index == 0 ? #","authors":[{"user":"# : #"},{"user":"#, .string(share.author.user))
            write(#","manager":"#, .string(share.author.manager))
            write(#","controller":"#, .bool(share.author.isController))
            if let session: Session = share.author.session {
                write(#","session":"#, .integer(session.id))
                write(#","command":"#, .string(session.command))
            }
            if let nature: WriteNature = share.author.nature {
                write(#","nature":"#, .string(nature.rawValue))
            }
            write(#","keys":"#, .array(share.keyHashes.map(JSON.integer)))
        }
        text += "}]}".utf8
        var result: CommitRequest = request
        result.mutations.insert(.put(key: Self.key, value: text, lease: 0), at: 0)
        return result
    }
}
