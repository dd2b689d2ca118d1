import Basics
import Catalogue
import Host
import HostFiles
import ResticRepair

/// Runs a `Repair` on the cluster's repository, with restic as its judge. All calls block.
struct RepositoryRepair {
    /// In a fault's text, it precedes the reason why the last repair did not finish.
    private static let refusalMark: String = "; the repair has stopped, and lost nothing: "

    let restic: Restic
    let host: String
    let scratch: String

    /// The end of a fault's text that tells of an unfinished repair; nil if there was none.
    static func refusal(in fault: String?) -> Substring? {
        fault.flatMap { text in text.firstRange(of: refusalMark).map { text[$0.lowerBound...] } }
    }

    /// Returns the state of the repository afterwards, also if it could not be repaired. It throws
    /// only if the repository is locked or cannot be asked.
    ///
    /// - Parameter check: lists the repository anew.
    func run(suspects: Set<String>, check: () throws -> RepositoryCheck) throws -> Reading {
        var (proof, refusal): (Reading?, String) = (nil, "")
        do {
            let storage: any RepositoryStorage =
                restic.isFolder
                ? FolderStorage(restic: restic, host: host)
                : try BucketStorage(restic, scratch: scratch)
            let key = try MasterKey(
                printed: try restic.ask(["cat", "--no-lock", "masterkey"]).output)
            try Repair(storage, key: key) { .now() }.run(suspects: suspects, spare: restic.cached) {
                proof = try prove($0, with: try check())
            }
        } catch let error as RepositoryInUse {
            throw RepositoryError(restic.location, .locked, error.description)
        } catch {
            (proof, refusal) = (nil, Self.refusalMark + HostError(wrapping: error).message)
        }
        var reading: Reading = try proof ?? check().read(.everything)
        reading.fault? += refusal
        reading.followsRepair = true
        return reading
    }

    private func prove(_ claim: Repair.Claim, with check: RepositoryCheck) throws -> Reading {
        if let lost = claim.blobs.subtracting(try restic.ids(of: "blobs")).min() {
            throw HostError("restic does not find the blob \(lost) in the new index")
        }
        let reading: Reading = try check.read(.everything, takesLock: false)
        if let pack = reading.packs.intersection(claim.packs).min() {
            throw HostError("restic cannot read the pack \(pack)")
        }
        if let fault = reading.fault, reading.surveyed.count < check.listing.items.count {
            throw HostError("restic cannot tell which backups are intact (\(fault))")
        }
        return reading
    }
}
