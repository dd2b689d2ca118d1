package import Basics

/// The file name of a scheduled backup: `20261122T204739Z-SERIES.backup`. Names sort by time.
package struct BackupName: Sendable, Hashable {
    package let time: WallTime
    /// Tells whose it is. Retention counts within one series and never touches another.
    package let series: String

    package init(time: WallTime, series: String) {
        self.time = WallTime(seconds: time.seconds)
        self.series = series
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
        self.init(time: time, series: part(17..<plain.count - 7))
    }

    package var text: String {
        time.rfc3339.filter { $0 != "-" && $0 != ":" } + "-\(series).backup"
    }

    /// The names to delete so that `count` of the series of `newest` stay. `newest` is the one that
    /// was made last, and stays even if the clock was set back.
    package static func superfluous(
        _ names: [String], newest: BackupName, keeping count: Int
    ) -> [String] {
        let others: [String] = names.filter { name in
            BackupName(name).map { $0.series == newest.series && $0 != newest } ?? false
        }
        return Array(others.sorted().dropLast(max(1, count) - 1))
    }
}
