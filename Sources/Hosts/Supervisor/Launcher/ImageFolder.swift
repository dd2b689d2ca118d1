import Basics
import Glibc
import Host
import HostFiles
import PodRuntime
import Supervisor

/// Imports the archives in `DATA-DIR/agent/images` before the nodes start, which then load them.
struct ImageFolder {
    /// An archive as it was when it was imported.
    private struct Imported: Codable, Equatable {
        /// Its size, and the time of its last change.
        let stamp: [Int]
        let images: [String]
    }

    let directory: DataDirectory
    let notify: Notify

    private var path: String { directory.path + "/agent/images" }
    private var recordPath: String { directory.path + "/imported-images/archives.json" }

    /// What fails is a warning, because the host's other pods do not need it.
    func importAll(for runtime: RuntimeSettings.Kind) async {
        do {
            let names: [String] = try Files.entriesIfPresent(path).filter { !$0.hasPrefix(".") }
            guard !names.isEmpty else { return }
            guard runtime == .containerd else { throw HostError("that needs --runtime containerd") }
            let library = ImageLibrary(dataDirectory: directory.path)
            try await library.hold(as: .command) { try await take(names.sorted(), into: library) }
        } catch {
            notify(.warning("the images in \(path) are not imported: \(error)"))
        }
    }

    private func take(_ names: [String], into library: ImageLibrary) async throws {
        // Without the record, every archive is only read again.
        let known: [String: Imported] = (try? JoinCoding.decode(try Files.load(recordPath))) ?? [:]
        var record: [String: Imported] = [:]
        for name in names {
            let (file, present): (String, [ImportedImage]) = (
                "\(path)/\(name)", try await library.images()
            )
            let stamp: [Int] = Self.stamp(of: file)
            if let earlier: Imported = known[name], earlier.stamp == stamp,
                Set(earlier.images).isSubset(of: present.map(\.name))
            {
                record[name] = earlier
                continue
            }
            do {
                let new: [ImportedImage] = try await library.receive(file, extraName: nil)
                let replaced: Set<String> = Set(new.map(\.name))
                try await library.keep(present.filter { !replaced.contains($0.name) } + new)
                record[name] = Imported(stamp: stamp, images: replaced.sorted())
                for image in new { notify(.progress("imported \(image.name) from \(name)")) }
            } catch {
                notify(.warning("cannot import \(file): \(error)"))
                try await library.keep(present)
            }
        }
        guard record != known else { return }
        try Files.save(recordPath, try JoinCoding.encode(record), mode: 0o600)
    }

    private static func stamp(of file: String) -> [Int] {
        var status = stat()
        guard unsafe stat(file, &status) == 0 else { return [] }
        return [status.st_size, status.st_ctim.tv_sec, status.st_ctim.tv_nsec]
    }
}
