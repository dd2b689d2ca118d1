import Backup
package import Basics
package import Host
package import Housekeeping
package import PlainKeys
import Store

/// The words of `martlet store undo`. A preview fits 80 columns and 24 lines.
package enum UndoText {
    private static let keyColumns: Int = 28
    private static let valueColumns: Int = 17
    private static let gapMicrosecondsMax: Int64 = 1_000_000

    package static func text(_ time: WallTime) -> String {
        WallTime.text(milliseconds: max(1, time.milliseconds))
    }

    /// Says which revision stands for a time, given the sightings on both sides of it.
    ///
    /// Throws if that revision would also undo what was written well before the time, as where a
    /// crash has left a gap in the record.
    package static func exactness(
        of time: WallTime, _ before: RevisionTimes.Sighting, _ after: RevisionTimes.Sighting
    ) throws(HostError) -> [String] {
        let start: String = "back to revision \(before.revision), which was the newest at "
        guard after.revision > before.revision else { return [start + text(time)] }
        guard time.microseconds - before.time.microseconds <= gapMicrosecondsMax else {
            throw HostError(
                "the revision at \(text(time)) is not known: it was \(before.revision) at"
                    + " \(text(before.time)), and \(after.revision) at \(text(after.time));"
                    + " give --to a revision")
        }
        let count: String = counted(Int(after.revision - before.revision), "revision")
        return [
            start + text(before.time),
            "not exact: \(count) followed until \(text(after.time));",
            "all count as later than \(text(time)), and are undone",
        ]
    }

    package static func lines(of preview: PrefixUndo.Preview) -> [String] {
        var rows: [[String]] = []
        var totals: [String] = []
        for kind in UndoStep.Kind.allCases {
            guard let count: Int = preview.counts[kind] else { continue }
            let examplesMax: Int = PrefixUndo.Preview.examplesMax
            let shown: Int = count > examplesMax ? examplesMax - 1 : count
            rows += (preview.examples[kind] ?? []).prefix(shown).map {
                ["  \(kind)", name($0.key), detail($0)]
            }
            if count > shown { rows.append(["  \(kind)", "… and \(count - shown) more"]) }
            if kind != .skip { totals.append("\(count) to \(kind)") }
        }
        var lines: [String] =
            rows.isEmpty ? [] : table(rows).split(separator: "\n").map(String.init)
        if let skipped: Int = preview.counts[.skip] {
            lines.append(
                "\(counted(skipped, "key")) not set back: a key with a lease belongs to its client")
        }
        guard preview.writes > 0 else {
            return lines + [rows.isEmpty ? "nothing to undo" : "nothing else to undo"]
        }
        let way: String =
            preview.batches == 1 ? "in one commit" : "in \(preview.batches) batches (not atomic)"
        return lines + ["\(totals.joined(separator: ", ")), \(way)"]
    }

    /// Returns the error for an undo that has stopped. Its exit code tells partial work from none.
    package static func failure(_ reason: String, written: Int, uncertain: Int, of total: Int)
        -> HostError
    {
        guard written + uncertain > 0 else {
            return HostError("nothing was changed: \(reason)")
        }
        let doubt: String = uncertain > 0 ? ", and perhaps \(uncertain) more" : ""
        return HostError(
            "the undo is partial: \(written) of \(counted(total, "key")) set back\(doubt):"
                + " \(reason)", kind: .incomplete)
    }

    /// A long key is shown by its end, since the keys of an undo begin alike.
    package static func name(_ key: Bytes) -> String {
        let whole: String = escaped(key[...])
        return whole.count <= keyColumns ? whole : "…" + whole.suffix(keyColumns - 1)
    }

    private static func detail(_ step: UndoStep) -> String {
        if step.kind == .skip {
            return step.present?.lease ?? 0 == 0 ? "it had a lease" : "it has a lease"
        }
        guard let past: KeyValue = step.past, let present: KeyValue = step.present else {
            let only: KeyValue? = step.past ?? step.present
            return excerpt(only?.value ?? [], from: 0)
        }
        let shortest: Int = min(past.value.count, present.value.count)
        var same: Int = 0
        while same < shortest, past.value[same] == present.value[same] { same += 1 }
        let longest: Int = max(past.value.count, present.value.count)
        // Long values are shown from shortly before their first difference.
        var start: Int = longest <= valueColumns ? 0 : max(0, same - 4)
        while start > 0, UTF8.isContinuation(past.value[start]) { start -= 1 }
        return excerpt(present.value, from: start) + " -> " + excerpt(past.value, from: start)
    }

    private static func excerpt(_ value: Bytes, from start: Int) -> String {
        var end: Int = min(value.count, start + 4 * valueColumns)
        for _ in 0..<3 where end < value.count && UTF8.isContinuation(value[end]) { end += 1 }
        let text: String = (start > 0 ? "…" : "") + escaped(value[start..<end])
        let isWhole: Bool = end == value.count && text.count <= valueColumns
        return "\"\(isWhole ? text : text.prefix(valueColumns - 1) + "…")\""
    }

    /// Control characters, and all but ASCII in bytes that are no UTF-8, become `\xNN`.
    private static func escaped(_ bytes: ArraySlice<UInt8>) -> String {
        let text: String =
            String(validating: bytes, as: UTF8.self)
            ?? bytes.map { $0 < 0x80 ? String(UnicodeScalar($0)) : "\\x" + [$0].hex }.joined()
        return ChangeText.printable(text).replacing("\t", with: "\\x09")
    }
}
