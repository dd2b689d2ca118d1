package import Basics

/// The file name of a scheduled backup: `20261122T204739Z-SERVER-LINE.rREVISION[-MARK].backup`.
package struct BackupName: Sendable, Hashable {
    /// Ends the series of backups that hold volumes.
    package static let volumesMark: String = "-volumes"

    package let time: WallTime
    /// Tells whose it is. Retention counts within one series and never touches another.
    package let series: String
    /// For the copies on a remote, whose headers are encrypted. Releases up to 0.4 left it out.
    package let revision: Int64?

    /// - Parameter series: `SERVER-LINE`, and then perhaps `-volumes` or `-manual`.
    package init(time: WallTime, series: String, revision: Int64?) {
        self.time = WallTime(seconds: time.seconds)
        (self.series, self.revision) = (series, revision)
    }

    /// Also reads the name of an encrypted copy.
    package init?(_ text: String) {
        let plain = Bytes(text.utf8.dropLast(text.hasSuffix(".age") ? 4 : 0))
        guard plain.count > 24, plain[16] == UInt8(ascii: "-"),
            plain.suffix(7).elementsEqual(".backup".utf8)
        else { return nil }
        func part(_ range: Range<Int>) -> String { String(decoding: plain[range], as: UTF8.self) }
        let date: String = "\(part(0..<4))-\(part(4..<6))-\(part(6..<11))"
        guard let time = WallTime(rfc3339: "\(date):\(part(11..<13)):\(part(13..<16))") else {
            return nil
        }
        let rest: String = part(17..<plain.count - 7)
        let (stem, mark) = Self.split(rest)
        guard let start = stem.ranges(of: ".r").last,
            let revision = Int64(stem[start.upperBound...]), stem.hasSuffix(".r\(revision)")
        else {
            self.init(time: time, series: rest, revision: nil)
            return
        }
        self.init(time: time, series: stem[..<start.lowerBound] + mark, revision: revision)
    }

    package var text: String {
        let (stem, mark) = Self.split(series)
        return time.rfc3339.filter { $0 != "-" && $0 != ":" }
            + "-\(stem)\(revision.map { ".r\($0)" } ?? "")\(mark).backup"
    }

    package var server: String { words.dropLast().joined(separator: "-") }
    package var mayHoldVolumes: Bool { !Self.split(series).mark.isEmpty }
    package var rank: BackupRank {
        BackupRank(line: words.suffix(1).joined(), revision: revision, time: time)
    }

    private var words: [Substring] {
        Self.split(series).stem.split(separator: "-", omittingEmptySubsequences: false)
    }

    private static func split(_ series: String) -> (stem: Substring, mark: String) {
        let mark: String =
            [volumesMark, "-manual"].first(where: series.hasSuffix) ?? ""
        return (series.dropLast(mark.count), mark)
    }

}
