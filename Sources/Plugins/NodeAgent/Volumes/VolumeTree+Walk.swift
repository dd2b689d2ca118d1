import Glibc
import Host

extension VolumeTree {
    /// Directories down to this depth stay open during a walk. From deeper ones it returns
    /// through `..`, so the limit on descriptors does not bound the depth.
    private static let openDepthMax: Int = 64

    private struct Level {
        /// Nil while the walk is below it, unless it stays open.
        var directory: Entry?
        let status: stat
        var remaining: [[CChar]]
    }

    /// Visits the root and then everything below it but symbolic links, at any depth and under any
    /// name. It passes over what has gone or is closed to this user. After any other failure it
    /// still visits the rest, and then throws. It throws at once when `isStopped` turns true.
    static func walk(_ path: String, isStopped: () -> Bool = { false }, _ visit: (Entry) -> Void)
        throws(FileError)
    {
        var levels: [Level] = []
        var failure: FileError?
        func step(to name: [CChar], in parent: Entry?) {
            do throws(FileError) {
                guard let entry = try Entry(raw: name, in: parent, shownAs: path) else { return }
                visit(entry)
                guard entry.isDirectory else { return }
                let names: [[CChar]] = try Files.rawEntries(
                    Array(".".utf8CString), from: entry.descriptor, shownAs: path)
                if levels.count > openDepthMax { levels[levels.count - 1].directory = nil }
                levels.append(Level(directory: entry, status: entry.status, remaining: names))
            } catch {
                if ![ENOENT, EACCES, EPERM].contains(error.code) { failure = error }
            }
        }
        step(to: Array(path.utf8CString), in: nil)
        while let current: Entry = levels.last?.directory {
            if isStopped() { throw FileError(operation: "walk", path: path, code: ECANCELED) }
            if let name = levels[levels.count - 1].remaining.popLast() {
                step(to: name, in: current)
                continue
            }
            levels.removeLast()
            guard let above = levels.last, above.directory == nil else { continue }
            if let parent = Entry("..", in: current), parent.status.st_dev == above.status.st_dev,
                parent.status.st_ino == above.status.st_ino
            {
                levels[levels.count - 1].directory = parent
            } else {
                // The directory was moved, maybe out of the volume. Go on from one that is open.
                failure = FileError(operation: "walk", path: path, code: ESTALE)
                levels.removeLast(levels.count - openDepthMax)
            }
        }
        if let failure { throw failure }
    }
}
