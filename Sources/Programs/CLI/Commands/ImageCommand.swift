import AgentCore
import ArgumentParser
import Host
import PodRuntime
import Server
import Settings
import Supervisor

/// `martlet image`: the images of all local nodes.
struct ImageCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "image", abstract: "Manage the container images of the local nodes.",
        subcommands: [Import.self, List.self, Remove.self])

    struct Location: ParsableArguments {
        @Option(help: "Data directory of the running cluster.")
        var dataDir: String = ".martlet"

        var directory: DataDirectory { DataDirectory(dataDir) }
    }

    struct Import: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Load an OCI or `docker save` archive into every node.")

        @Argument(help: "A tar file, plain or gzipped.")
        var file: String

        @Option(help: "A name for the image, if the archive has none.")
        var name: String?

        @OptionGroup var location: Location

        func validate() throws {
            guard let name, ImageReference(name) == nil else { return }
            throw ValidationError("--name: \"\(name)\" is not a valid image name")
        }

        func run() async throws {
            try await reportingErrors {
                guard Files.exists(file), !Files.isDirectory(file) else {
                    throw CommandError("there is no file \(file)")
                }
                let reference: ImageReference? = name.flatMap { ImageReference($0) }
                try await LocalImages.forEachStore(in: location.directory) { nodes, store in
                    do {
                        for image in try await store.importArchive(file, name: reference) {
                            say("\(nodes): imported \(image)")
                        }
                    } catch let error as RuntimeError {
                        throw CommandError("cannot import \(file): \(error.message)")
                    }
                }
            }
        }
    }

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(abstract: "List the nodes' images.")

        @OptionGroup var location: Location

        func run() async throws {
            try await reportingErrors {
                var holders: [[String]: [String]] = [:]
                try await LocalImages.forEachStore(in: location.directory) { nodes, store in
                    for image in try await store.list() {
                        let id = String(image.id.trimmingPrefix("sha256:").prefix(12))
                        let tenths: UInt64 = image.bytes / 100_000
                        let size: String = "\(tenths / 10).\(tenths % 10)MB"
                        let untagged: String = image.digests.first ?? "<none>"
                        for name in image.tags.isEmpty ? [untagged] : image.tags {
                            holders[[name, id, size], default: []].append(nodes)
                        }
                    }
                }
                var rows: [[String]] = holders.map { $0.key + [$0.value.joined(separator: ",")] }
                rows.sort { $0.lexicographicallyPrecedes($1) }
                rows.insert(["NAME", "ID", "SIZE", "NODES"], at: 0)
                let widths: [Int] = (0..<3).map { column in rows.map { $0[column].count }.max() ?? 0
                }
                for row in rows {
                    var line: String = ""
                    for (cell, width) in zip(row, widths) {
                        line += cell + String(repeating: " ", count: width + 3 - cell.count)
                    }
                    say(line + row[3])
                }
            }
        }
    }

    struct Remove: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Remove an image from every node. Running containers are not affected.")

        @Argument(help: "The image's name or id.")
        var name: String

        @OptionGroup var location: Location

        func run() async throws {
            try await reportingErrors {
                var isFound: Bool = false
                try await LocalImages.forEachStore(in: location.directory) { nodes, store in
                    guard !name.isEmpty, try await store.remove(name) else { return }
                    isFound = true
                    say("\(nodes): removed \(name)")
                }
                guard isFound else { throw CommandError("no node has the image \(name)") }
            }
        }
    }
}
