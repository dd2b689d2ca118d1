public import Basics
public import Disks
import Keyspace

extension BackupFile {
    /// Gives a member's content piece by piece, and nil at its end.
    public typealias Source = () throws -> Bytes?

    /// Writes a backup whole and synced, or leaves `path` as it was. Holds one piece at a time.
    ///
    /// - Parameters:
    ///   - room: is asked before each write.
    ///   - then: gives the members after `members`, which are not known in advance; then nil.
    ///   - open: is called when a member's turn has come.
    public static func save(
        _ header: Header, members: [Member], to path: String, room: DiskClaim? = nil,
        then: () throws -> (Member, Source)? = { nil }, open: (Member) throws -> Source
    ) throws(BackupError) {
        var writer = ChunkedWriter(kind)
        var first: Bytes? = writer.header(header.fields)
        var waiting: ArraySlice<Member> = members[...]
        var source: Source?
        var isEnded = false

        func content() throws -> Bytes? {
            do {
                if let piece = try source?() { return [dataTag] + piece }
            } catch is Withdrawal {
                source = nil
                return [withdrawalTag]
            }
            source = nil
            let next: (Member, Source)? =
                try waiting.popFirst().map { ($0, try open($0)) } ?? then()
            guard let (member, pieces) = next else { return nil }
            guard Member(name: member.name) == member else {
                throw BackupError("a backup cannot hold a file named \(member.name)")
            }
            source = pieces
            return [nameTag] + member.name.utf8
        }

        try keyspace { () throws(KeyspaceError) in
            try ChunkedFile.save(path, room: room) { () throws(KeyspaceError) in
                if let frame = first.take() { return frame }
                if isEnded { return nil }
                let next: Bytes?
                do { next = try content() } catch { throw KeyspaceError(.inputOutput, "\(error)") }
                if let next { return try writer.chunk(next, entries: 0) }
                isEnded = true
                return writer.trailer()
            }
        }
    }
}
