import ArgumentParser
import Basics
import Documents
import Glibc
import History
import Host
import Objects

struct ApplyCommand: ReportingCommand {
    static let configuration = CommandConfiguration(
        commandName: "apply", abstract: "Apply manifests in one commit: all of them, or none.")

    @Flag(help: "Apply all objects or none. This is the only mode.")
    var atomic: Bool = false

    @Option(
        name: .shortAndLong, parsing: .unconditionalSingleValue,
        help: "A YAML or JSON file, a folder of them, or - for standard input; repeatable.",
        completion: .file())
    var filename: [String]

    @Flag(name: [.customShort("R"), .long], help: "Include subfolders.")
    var recursive: Bool = false

    @Flag(help: "Only show what would change.")
    var dryRun: Bool = false

    @OptionGroup var output: ChangeOutputOptions
    @OptionGroup var connection: APIConnectionOptions

    func perform() async throws {
        var files: [(path: String, bytes: Bytes)] = []
        let items: [JSON] = try filename.flatMap { name in
            try Self.objects(in: name, recursive: recursive) { files.append(($0, $1)) }
        }
        let list: JSON = ["apiVersion": "v1", "kind": "List", "items": .array(items)]
        let api = try await APIConnection(connection)
        var query: [String: String] = ["dryRun": String(dryRun)]
        query["namespace"] = api.namespace
        query["enforceNamespace"] = String(connection.namespace != nil)
        query["showSecrets"] = String(output.showSecrets)
        do {
            let result: JSON = try await api.call(
                "POST", "/martlet/v1/apply", query, body: list.bytes())
            output.print(result) { lines(result) }
        } catch let refusal as APIConnection.Refusal {
            let remarks: [String] = files.map { path, bytes in
                let remark: String = UserDocument.remark(on: bytes)
                return remark.isEmpty ? "" : "\(remark) (\(path))"
            }
            let first: String = remarks.first { !$0.isEmpty } ?? ""
            throw HostError("nothing was applied: \(refusal)\(first)")
        }
    }

    /// - Parameter visit: gets the path and the content of each file.
    static func objects(
        in path: String, recursive: Bool, visit: (String, Bytes) -> Void = { _, _ in }
    ) throws -> [JSON] {
        guard Files.isDirectory(path + "/.") else {
            let bytes: Bytes = try path == "-" ? standardInput() : Files.load(path)
            visit(path, bytes)
            do { return try Manifests.parse(bytes) } catch {
                throw HostError("\(path): \(ChangeText.printable(error.message))")
            }
        }
        var found: [JSON] = []
        for name in try Files.names(path).sorted() {
            let inner: String = path + "/" + name
            let isManifest: Bool = UserFile.isManifest(name)
            if Files.isDirectory(inner) ? recursive : isManifest {
                found += try objects(in: inner, recursive: recursive, visit: visit)
            }
        }
        return found
    }

    /// Also reads a socket, or the pipe of another user, where /dev/stdin cannot be opened.
    static func standardInput() throws -> Bytes {
        var bytes: Bytes = []
        while let byte: UInt8 = UInt8(exactly: getchar()) {
            guard bytes.count < 64 << 20 else { throw HostError("the input exceeds 64 MiB") }
            bytes.append(byte)
        }
        return bytes
    }

    private func lines(_ result: JSON) -> [String] {
        var out: [String] = []
        for change in result["items"]?.elements ?? [] {
            let operation: String = ChangeText.text(change["operation"])
            let action: String = operation == "updated" ? "configured" : operation
            out.append("\(ChangeText.name(change)) \(action)" + (dryRun ? " (dry run)" : ""))
            if dryRun { out += ChangeText.diff(change) }
        }
        if let revision = result["revision"] { out.append("committed at revision \(revision)") }
        return out + ChangeText.notes(result)
    }
}
