import Basics
package import Catalogue
import Host
import HostFiles

/// Reads a repository back, and works out which copies its damage has cost. All calls block.
package struct RepositoryCheck {
    private struct Use: Decodable {
        let snapshot: String
    }

    let listing: RepositoryListing
    let open: (RepositoryListing.Item) throws -> RepositoryBackup

    package init(
        listing: RepositoryListing,
        open: @escaping (RepositoryListing.Item) throws -> RepositoryBackup
    ) {
        self.listing = listing
        self.open = open
    }

    private var restic: Restic { listing.restic }

    /// Damage is a result. It throws only if the repository cannot be asked.
    ///
    /// - Parameters:
    ///   - known: packs that an earlier reading has found damaged.
    ///   - takesLock: false if the caller has locked the repository.
    package func read(_ scope: Reading.Scope, known: Set<String> = [], takesLock: Bool = true)
        throws -> Reading
    {
        var reading = Reading(scope, time: WallTime.now().seconds)
        let flags: [String] =
            switch scope {
            case .slice(let number): ["--read-data-subset=\(number + 1)/\(Findings.sliceCount)"]
            case .everything, .backup: ["--read-data"]
            case .structure: []
            }
        var named = CheckReport("")
        let command: [String] = takesLock ? ["check"] : ["check", "--no-lock"]
        do { try restic.run(command + flags) } catch let error as RepositoryError
            where error.cause == .damaged
        {
            (reading.fault, named) = ("\(error)", CheckReport(error.errorText))
        }
        reading.packs = named.packs
        if !known.isEmpty {
            reading.packs.formUnion(known.intersection(try restic.ids(of: "packs")))
        }
        if let pack = reading.packs.min(), reading.fault == nil {
            reading.fault =
                "\(RepositoryError(restic.location, .damaged, "pack \(pack) is still in use"))"
        }
        if let start = named.snapshots.min() {
            let detail: String =
                "its file snapshots/\(start)* cannot be read; if no repair brings it back, move it"
                + " out of the repository to give up its backup"
            reading.fault = "\(RepositoryError(restic.location, .damaged, detail))"
        }
        // If it is not known what the damage has hit, no backup counts as surveyed.
        guard !reading.packs.isEmpty || !named.trees.isEmpty || !named.snapshots.isEmpty,
            let users = try? snapshots(using: reading.packs)
        else { return reading }
        for item in listing.items {
            do {
                reading.damaged[item.id] = try open(item).damage(
                    "the repository has lost some of its data"
                ) { snapshot in
                    users.contains(snapshot.id)
                        || named.snapshots.contains { snapshot.id.hasPrefix($0) }
                        || named.trees.contains { snapshot.tree?.hasPrefix($0) == true }
                }
            } catch let error as RepositoryError where error.cause == .damaged {
                reading.damaged[item.id] = Damage("its manifest cannot be read")
            }
            reading.surveyed.insert(item.id)
        }
        return reading
    }

    private func snapshots(using packs: Set<String>) throws -> Set<String> {
        guard !packs.isEmpty else { return [] }
        let output = try restic.run(["find", "--no-lock", "--json", "--pack"] + packs.sorted())
            .output
        return Set((try JoinCoding.decode(output) as [Use]).map(\.snapshot))
    }
}

/// The ids in the errors of `restic check`, which has no other form of output.
package struct CheckReport {
    package private(set) var packs: Set<String> = []
    /// The beginnings of the ids of trees that have lost data.
    package private(set) var trees: Set<String> = []
    /// The beginnings of the ids of snapshots that cannot be read.
    package private(set) var snapshots: Set<String> = []

    package init(_ text: String) {
        for line in text.lowercased().split(whereSeparator: \.isNewline) {
            let ids = line.split { !$0.isHexDigit }.filter { [8, 64].contains($0.count) }.map(
                String.init)
            if line.hasPrefix("error for tree") { trees.formUnion(ids.prefix(1)) }
            if line.hasPrefix("error"), let mark = line.firstRange(of: "<snapshot/") {
                snapshots.insert(String(line[mark.upperBound...].prefix(while: \.isHexDigit)))
            }
            guard line.hasPrefix("pack "), !line.contains("not referenced"),
                !line.contains("several indexes")
            else { continue }
            packs.formUnion(ids.prefix(1).filter { $0.count == 64 })
        }
    }
}
