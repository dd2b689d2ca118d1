package import Basics

/// The run of a container whose last lines a person would read next.
package struct LogSource: Sendable, Hashable {
    package static let linesMax: Int = 10
    private static let lineScalarsMax: Int = 300

    package let pod: ObjectID
    package let node: String
    package let container: String
    package let isPrevious: Bool
    package let hasEnded: Bool

    /// The last lines of a log as plain text of bounded length, without colours and empty lines.
    package static func lines(of log: Bytes) -> [String] {
        let all = log.split(separator: UInt8(ascii: "\n")).suffix(linesMax).map { bytes in
            let text = String(decoding: withoutColours(bytes), as: UTF8.self)
            let isCut = text.unicodeScalars.count > lineScalarsMax
            return Finding.line(text, scalarsMax: lineScalarsMax) + (isCut ? "…" : "")
        }
        return all.filter { !$0.allSatisfy(\.isWhitespace) }
    }

    private static func withoutColours(_ line: ArraySlice<UInt8>) -> Bytes {
        var (rest, result) = (line, Bytes())
        while let byte = rest.popFirst() {
            if byte == 0x1B, rest.first == UInt8(ascii: "[") {
                rest = rest.dropFirst().drop { (0x20...0x3F).contains($0) }.dropFirst()
            } else {
                result.append(byte)
            }
        }
        return result
    }
}
