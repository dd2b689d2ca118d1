import Basics
import Host
import ReplicaCore

/// The content of a compressed file, as far as the host's program can decompress it.
struct Decompressed {
    /// gzip also reads the first file of a zip archive, and unlike unzip even of a truncated one.
    private static let programs: [(magic: Bytes, name: String)] = [
        ([0x1f, 0x8b], "gzip"), ([0x50, 0x4b, 3, 4], "gzip"), ([0x28, 0xb5, 0x2f, 0xfd], "zstd"),
        ([0xfd, 0x37, 0x7a, 0x58, 0x5a, 0], "xz"), ([0x42, 0x5a, 0x68], "bzip2"),
    ]

    let file: UnnamedFile
    /// Why the content is not whole.
    let fault: String?

    /// Nil unless the file's first bytes are those of a compressed one.
    init?(_ path: String, beginning: Bytes) throws {
        guard let name = Self.programs.first(where: { beginning.starts(with: $0.magic) })?.name
        else { return nil }
        guard let program = HostProgram.find(name) else {
            throw DumpError("\(path) is compressed; install \(name) to read it")
        }
        file = try UnnamedFile()
        let pipe = try ProgramPipe(
            program, ["-dc", "--", Files.resolved(path) ?? path], named: name,
            .fromProgram(input: []), patience: .seconds(600), within: HostProgram.bulkDeadline)
        do {
            while let piece = try pipe.read() {
                do { try FileSystem.write(piece, to: file.descriptor, TemporaryFolder.base) } catch
                {
                    throw DumpError("cannot unpack \(path): \(error); or set TMPDIR")
                }
            }
        } catch {
            pipe.abandon()
            throw error
        }
        let result: HostProgram.Result = try pipe.finish()
        // gzip's 2 is a warning, as for further files in a zip archive.
        let isWhole: Bool = result.status == 0 || name == "gzip" && result.status == 2
        let message: Substring = result.errorText.split(separator: "\n").first ?? "\(name) failed"
        fault = isWhole ? nil : "it does not decompress whole: \(message)"
    }
}
