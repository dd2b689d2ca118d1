import Basics
import Disks
import EtcdAPI
import Glibc
import Host
import MemberFiles
import ReplicaCore

/// Tries the steps of a start with etcd's flags, while etcd may still serve, and goes on after each
/// failure. It blocks, and writes only to its scratch folder.
package struct SwapCheck: Sendable {
    /// What stops nothing, but is worth knowing.
    package private(set) var notes: [String]
    var problems: Problems
    let member: EtcdMember
    let scratch: String

    /// What would keep Martlet from serving, or could not be checked.
    package var obstacles: [String] { problems.texts }

    /// - Parameter scratch: an empty folder.
    package init(arguments: [String], environment: [String: String], scratch: String) {
        var problems = Problems()
        let flags = EtcdFlags(arguments: arguments, environment: environment, &problems)
        member = EtcdMember(flags, &problems)
        (self.problems, self.scratch, notes) = (problems, scratch, flags.remarks)
        checkCertificates()
        checkListeners()
        do { try checkDirectory() } catch { self.problems.add("\(error)") }
    }

    private mutating func checkDirectory() throws {
        let directory: DataDirectory = member.directory
        let etcd = EtcdDirectory(directory.path)
        guard try etcd.isPresent() else {
            throw HostError("\(directory.path) holds no data of etcd; check --data-dir")
        }
        if unsafe access(directory.path, W_OK | X_OK) != 0 {
            problems.add("cannot write to \(directory.path): \(errnoText(errno))")
        }
        let database = try Files.sizeAndOwner(etcd.databasePath)
        if database.owner != geteuid() {
            notes.append(
                "etcd's files belong to user \(database.owner), and permissions were checked for"
                    + " user \(geteuid())")
        }
        let note = EtcdFilesNote(directory)
        switch problems.take(try note.mustConvert(scratch: scratch + "/note", .silent)) {
        case true?: for text in try Conversion.strayReplicas(in: directory) { problems.add(text) }
        case false?:
            return problems.add(
                "\(directory.path) has a replica of Martlet already, which would be served in"
                    + " place of etcd's data")
        case nil: break
        }
        if let survey = problems.take(try Self.repeating(etcd.survey)) {
            let known = SwapMembers(survey, member)
            for text in known.mismatches + known.obstacles { problems.add(text) }
            notes += known.notes
            checkPeers(known.cluster.members.filter { $0.id != survey.memberID })
        }
        let estimate: UInt64 = database.bytes.saturatingMultiply(3)
        var needed: UInt64 = estimate
        do { needed = try convert(etcd, needing: estimate) } catch { problems.add("\(error)") }
        if let shortage = try Self.shortage(of: needed, in: directory.path) {
            problems.add(shortage)
        }
    }

    /// Returns the bytes that a conversion needs at its peak: a keyspace and two snapshots.
    private mutating func convert(_ etcd: EtcdDirectory, needing bytes: UInt64) throws -> UInt64 {
        if let shortage = try Self.shortage(of: bytes, in: Files.folder(of: scratch)) {
            throw HostError("the data is not checked: \(shortage); set TMPDIR to another folder")
        }
        let folder: String = scratch + "/trial"
        defer { Files.remove(folder) }
        let contents: EtcdDirectory.Contents = try Self.repeating {
            Files.remove(folder)
            try Files.makeDirectories(folder)
            let copy: EtcdDirectory = try etcd.copyingDatabase(to: folder + "/db")
            do { return try copy.convert(try copy.survey(), scratch: folder) } catch {
                throw HostError("\(error)".replacing(copy.databasePath, with: etcd.databasePath))
            }
        }
        let size: String = byteText(contents.bytesInUse)
        notes += contents.notes + ["the data converts at revision \(contents.revision), to \(size)"]
        let quota: UInt64 = member.options.quotaBytes
        let more: UInt64 = QuotaAllowance.bytes(
            quota: quota, before: QuotaAllowance.bytesInUse(of: folder + "/db"),
            after: contents.bytesInUse)
        if quota > 0, more > 0 { notes.append(QuotaAllowance.note(quota: quota, bytes: more)) }
        if quota > 0, contents.bytesInUse >= quota.saturatingAdd(more) {
            problems.add(
                "\(member.flags.source("quota-backend-bytes")) is below the \(size) that the data"
                    + " takes, so writes would be refused")
        }
        return contents.bytesInUse + 2 * (try Files.sizeAndOwner(contents.snapshot).bytes)
    }

    /// Nil if that much fits without raising a replica's space alarm.
    private static func shortage(of bytes: UInt64, in folder: String) throws -> String? {
        let space = try DiskSpace(at: folder)
        let limits = SpaceLimits(totalBytes: space.totalBytes)
        let needed: UInt64 = bytes.saturatingAdd(limits.reserve + limits.logSegment)
        guard space.totalBytes > 0, space.freeBytes < needed else { return nil }
        return "\(folder) has \(byteText(space.freeBytes)) free, and needs \(byteText(needed))"
    }

    /// etcd may compact, or write or delete a file of its log, during a read. A failure counts when
    /// it comes again.
    private static func repeating<Value>(_ read: () throws -> Value) throws -> Value {
        var last: String?
        for _ in 0..<4 {
            do { return try read() } catch {
                guard "\(error)" != last else { throw error }
                last = "\(error)"
            }
        }
        return try read()
    }
}
