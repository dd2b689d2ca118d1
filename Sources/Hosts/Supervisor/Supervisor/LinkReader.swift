import Basics
import Glibc

/// Cuts what a child writes to its `SupervisorLink` into reports.
package struct LinkReader: Sendable {
    /// The part of a line that has come so far.
    private var unread: Bytes = []

    package init() {}

    /// Returns the reports that have come, without waiting; nil once the child has closed its end.
    package mutating func read(_ link: Int32) -> [SupervisorLink.Report]? {
        readLines(link)?.compactMap(SupervisorLink.Report.init(line:))
    }

    /// The same for whole lines of any form.
    package mutating func readLines(_ link: Int32) -> [Substring]? {
        var buffer = Bytes(repeating: 0, count: 16_384)
        let count: Int = unsafe recv(link, &buffer, buffer.count, Int32(MSG_DONTWAIT))
        guard count > 0 else { return count == 0 ? nil : [] }
        unread += buffer[..<count]
        guard let end = unread.lastIndex(of: UInt8(ascii: "\n")) else { return [] }
        let lines: [Substring] = String(decoding: unread[..<end], as: UTF8.self)
            .split(separator: "\n")
        unread.removeSubrange(...end)
        return lines
    }
}
