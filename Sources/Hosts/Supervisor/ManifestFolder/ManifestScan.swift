package import Basics
package import Documents
import Glibc
import History
import Host
import Objects

/// What a folder of manifests holds at one moment. Paths are relative to it.
package struct ManifestScan: Sendable, Equatable {
    private static let depthMax: Int = 16

    package let root: String
    package private(set) var files: [String: Bytes] = [:]
    /// Every subfolder, and whether there is a manifest anywhere below it.
    package private(set) var subfolders: [String: Bool] = [:]
    /// The file system of each subfolder, and under the empty name that of the folder.
    private(set) var fileSystems: [String: String] = [:]
    /// One sentence for each entry that could not be read.
    package private(set) var failures: [String] = []

    /// Reads as much as it can. Blocking.
    package init(_ root: String) {
        self.root = root
        read("", depth: 0)
        do {
            let mounts = try MountTable()
            for name in subfolders.keys + [""] {
                fileSystems[name] = mounts.describe(root + "/" + name)
            }
        } catch {
            failures.append("\(error)")
        }
    }

    private mutating func read(_ prefix: String, depth: Int) {
        let folder: String = root + "/" + prefix
        guard depth < Self.depthMax else {
            return failures.append("\(folder) is nested too deeply")
        }
        let names: [String]
        do { names = try Files.names(folder) } catch { return failures.append(error.message) }
        for name in names where !name.hasPrefix(".") {
            let (path, inner): (String, String) = (folder + name, prefix + name)
            var status = stat()
            if unsafe stat(path, &status) != 0 {
                // Whatever its name, it may be a link to a folder that is away.
                failures.append(Files.failure("cannot read", path).message)
            } else if status.st_mode & S_IFMT == S_IFDIR {
                let before: Int = files.count
                read(inner + "/", depth: depth + 1)
                subfolders[inner] = files.count > before
            } else if !UserFile.isManifest(name) {
                continue
            } else if status.st_mode & S_IFMT != S_IFREG {
                failures.append("\(path) is not a regular file")
            } else {
                do { files[inner] = try Files.load(path) } catch { failures.append(error.message) }
            }
        }
    }

    /// The same with at most one nameless, empty file, which stands for all.
    var outline: ManifestScan {
        var copy: ManifestScan = self
        copy.files = files.isEmpty ? [:] : ["": []]
        return copy
    }

    /// The objects with the full paths of their files, and all that is wrong with the folder.
    ///
    /// A file without objects is wrong, because that is what a failed or unfinished command leaves.
    /// A list without items says that none are meant.
    package func parse() -> (objects: [(file: String, object: JSON)], problems: [String]) {
        var objects: [(file: String, object: JSON)] = []
        var problems: [String] = failures
        for (name, bytes) in files.sorted(by: { $0.key < $1.key }) {
            let file: String = root + "/" + name
            do {
                let found: [JSON] = try Manifests.parse(bytes)
                objects += found.map { (file, $0) }
                // Untyped: a view does not tell an empty list from none.
                if found.isEmpty, (try? YAML.parse(bytes))?["items"] != [] {
                    problems.append("\(file) holds no objects; remove it to delete those it had")
                }
            } catch {
                problems.append("\(file): \(error.message)")
            }
        }
        return (objects, problems)
    }

    /// A manifest that a visible process has open for writing, and that may so be incomplete
    /// however long it has not changed. Blocking.
    package func fileBeingWritten() -> String? {
        let paths = Set(files.keys.compactMap { Files.resolved(root + "/" + $0) })
        for process in Files.kernelEntries("/proc") where Int32(process) != nil {
            for descriptor in Files.kernelEntries("/proc/\(process)/fd") {
                let link: String = "/proc/\(process)/fd/\(descriptor)"
                guard let target = Files.linkTarget(link), paths.contains(target) else { continue }
                // The link's own mode tells how the file was opened.
                var status = stat()
                if unsafe lstat(link, &status) == 0, status.st_mode & S_IWUSR != 0 { return target }
            }
        }
        return nil
    }
}

extension MountTable {
    /// The type and mount point of the file system that holds a folder. Unlike a device number,
    /// they stay the same at a reboot. Blocking.
    fileprivate func describe(_ folder: String) -> String? {
        Files.resolved(folder).flatMap(holder(of:)).map { "\($0.type) \($0.escapedPoint)" }
    }
}
