import Basics
import Documents
import Glibc
import Host
import HostFiles
import Supervisor

/// Lines on standard output, buffered; as text or as JSON documents.
final class Output {
    let isJSON: Bool
    private var buffer: Bytes = []
    private let sink: (Bytes) -> Void

    init(isJSON: Bool, sink: @escaping (Bytes) -> Void = Output.print) {
        self.isJSON = isJSON
        self.sink = sink
    }

    /// The same fact for people and for programs.
    func line(_ text: @autoclosure () -> String, _ json: @autoclosure () -> JSON) {
        write(isJSON ? json().bytes() : Bytes(InputPath.named(in: text()).utf8))
    }

    /// Follows the text about a key whose newest change may be lost.
    static let staleMark: String = "  (may be stale)"

    /// As `line`, for a key.
    func line(_ text: @autoclosure () -> String, _ json: @autoclosure () -> JSON, mayBeStale: Bool)
    {
        line(text() + (mayBeStale ? Self.staleMark : ""), json().marked(mayBeStale: mayBeStale))
    }

    /// For programs only.
    func document(_ json: JSON) {
        if isJSON { write(json.bytes()) }
    }

    /// For people only.
    func text(_ line: @autoclosure () -> String) {
        if !isJSON { write(Bytes(InputPath.named(in: line()).utf8)) }
    }

    /// For people only: what belongs to the line before.
    func details(_ lines: @autoclosure () -> [String]) {
        if !isJSON { write(lines: lines(), indent: "    ") }
    }

    /// For people only. The first row has the headings.
    func table(_ rows: [[String]]) {
        guard !isJSON else { return }
        let cells: [[String]] = rows.map { $0.map(\.printable) }
        let widths: [Int] = cells[0].indices.dropLast().map { column in
            cells.reduce(0) { max($0, $1[column].count + 2) }
        }
        write(lines: cells.map { zip($0, widths + [0]).map { $0.column($1) }.joined() })
    }

    func write(lines: [String], indent: String = "") {
        for line in lines { write(Bytes((indent + line).utf8)) }
    }

    func write(_ bytes: Bytes) {
        buffer += bytes
        buffer.append(UInt8(ascii: "\n"))
        if buffer.count > 1 << 16 { flush() }
    }

    func flush() {
        sink(buffer)
        buffer = []
    }

    /// Ends the process if standard output takes no more.
    private static func print(_ bytes: Bytes) {
        var buffer: Bytes = bytes
        // Keys and JSON may still have control characters beyond ASCII, which begin with this byte.
        if isatty(STDOUT_FILENO) == 1, bytes.contains(0xc2) {
            let lines: [String] = String(decoding: bytes, as: UTF8.self).lines
            buffer = lines.flatMap { ($0.printable + "\n").utf8 }
        }
        var offset = 0
        while offset < buffer.count {
            let count: Int = unsafe buffer[offset...].withUnsafeBytes {
                unsafe Glibc.write(STDOUT_FILENO, $0.baseAddress, $0.count)
            }
            // Nobody reads any more: the pipe of a `head`, for example.
            if count < 0, errno == EPIPE { exit(128 + SIGPIPE) }
            if count < 0, errno != EINTR {
                fail("cannot write the output: \(errnoText(errno))")
                exit(2)
            }
            offset += max(0, count)
        }
    }

    /// Writes a line to standard error, behind the program's name.
    static func complain(_ text: String) {
        remark("martlet-dump: " + InputPath.named(in: text))
    }

    /// For the cause that ends the command, in the form of Martlet's other errors.
    static func fail(_ text: String) {
        remark("error: " + InputPath.named(in: text))
    }

    /// Writes a line to standard error.
    static func remark(_ text: String) {
        _ = unsafe Glibc.write(STDERR_FILENO, text + "\n", text.utf8.count + 1)
    }

    /// `1.2 MiB` and the like.
    static func size(_ bytes: some BinaryInteger) -> String {
        bytes < 0 ? "\(bytes) B" : byteText(UInt64(bytes))
    }
}

extension JSON {
    /// The field is absent unless it is true.
    func marked(mayBeStale: Bool) -> JSON {
        var json: JSON = self
        if mayBeStale { json["mayBeStale"] = .bool(true) }
        return json
    }
}

extension String {
    /// Padded on the right.
    func column(_ width: Int) -> String {
        self + String(repeating: " ", count: Swift.max(0, width - count))
    }

    /// Padded on the left.
    func number(_ width: Int) -> String {
        String(repeating: " ", count: Swift.max(0, width - count)) + self
    }
}
