import Basics
import Glibc
import LMDB

extension Simulation {
    /// Makes some power cuts those of a disk that does not keep what was synced: a page of the last
    /// transaction has its earlier content, in which every checksum holds. Any number of replicas
    /// may lose power at once, so this spares those that could not rebuild their keyspaces.
    func tearKeyspace(_ replica: SimulatedReplica) {
        var random = SeededRandom(seed: now)
        guard random.chance(1, in: 2), !replica.isRotten, replica.canRebuild,
            let file = try? PageFile(replica.keyspaceFile)
        else { return }
        let table: String = ["current", "current", "history", "records", "meta"][random.below(5)]
        let states: [Set<UInt64>] = file.metas().metas.map { Self.leaves(of: table, $0, file) }
        guard states.count == 2, let new = states[0].subtracting(states[1]).min(),
            let old = states[1].subtracting(states[0]).min()
        else { return }
        let descriptor: Int32 = unsafe open(file.path, O_RDWR | O_CLOEXEC)
        defer { close(descriptor) }
        // All but the page's number.
        let count: Int = file.pageBytes - 8
        var page = Bytes(repeating: 0, count: count)
        guard unsafe pread(descriptor, &page, count, Int(old) * file.pageBytes + 8) == count,
            unsafe pwrite(descriptor, page, count, Int(new) * file.pageBytes + 8) == count
        else { return }
        trace("the volume of \(replica.number) loses a page of \(table)")
    }

    private static func leaves(
        of table: String, _ meta: PageFile.Meta, _ file: PageFile
    ) -> Set<UInt64> {
        var pages: Set<UInt64> = []
        for (name, tree) in file.tables(meta, { _ in }) where name == table {
            file.walk(tree, after: nil) { node in
                pages.insert(node.page)
                return true
            } damaged: { _ in
            }
        }
        return pages
    }
}
