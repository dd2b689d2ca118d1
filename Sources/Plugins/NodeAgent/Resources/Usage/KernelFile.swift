import Host

/// A table in /proc or in a cgroup. A file that cannot be read is empty. Blocking.
struct KernelFile {
    let rows: [[Substring]]

    init(_ path: String) {
        let lines = (Files.kernelText(path) ?? "").utf8.split(separator: UInt8(ascii: "\n"))
        rows = lines.map { line in
            line.split { $0 <= 0x20 || $0 == UInt8(ascii: ":") }.map { Substring($0) }
        }
    }

    /// The value of a file that holds one number.
    var number: Int64? { rows.first?.first.flatMap { Int64($0) } }

    /// The numbers after a row's name.
    func numbers(_ name: Substring) -> [Int64] {
        (rows.first { $0.first == name } ?? []).dropFirst().compactMap { Int64($0) }
    }

    subscript(name: Substring) -> Int64 { numbers(name).first ?? 0 }
}
