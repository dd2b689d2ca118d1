import Basics
import Documents

/// The long stretches of valid base64 in one top-level map of a stored object.
struct Base64Runs {
    /// Text is checked in blocks of this many characters, so a shorter string has no run.
    private static let blockBytes: Int = 4096

    /// For each entry of the map, the start of its string as a part of the stored value, or an
    /// empty range. A run has whole groups, and at least one more follows it.
    private(set) var entries: [Range<Int>] = []

    /// Nil if there is no run, or if the text is not as the JSON writer makes it.
    init?(in stored: StoredValue, member name: String) {
        let map: Range<Int>? = unsafe stored.value.withUnsafeBufferPointer { text in
            var cursor = unsafe CompactJSONCursor(text)
            cursor.position = StoredValue.headerBytes
            cursor.expect("{")
            repeat {
                guard let key = unsafe cursor.plainString() else { return nil }
                cursor.expect(":")
                let start: Int = cursor.position
                if unsafe key.elementsEqual(name.utf8), cursor.skip("{") {
                    return unsafe readEntries(&cursor, text) ? start..<cursor.position : nil
                }
                cursor.skipValue()
            } while cursor.skip(",")
            return nil
        }
        guard let map, !map.contains(stored.splicePoint), entries.contains(where: { !$0.isEmpty })
        else { return nil }
    }

    /// The object as clients get it, without the runs.
    func remainingText(of stored: StoredValue, revision: Int64) -> Bytes {
        var out: Bytes = []
        out.reserveCapacity(entries.reduce(stored.value.count + 48) { $0 - $1.count })
        var copied: Int = StoredValue.headerBytes
        for run in entries.filter({ !$0.isEmpty }) + [stored.value.count..<stored.value.count] {
            if (copied..<run.lowerBound).contains(stored.splicePoint) {
                out += stored.value[copied..<stored.splicePoint]
                let isLast: Bool = stored.value[stored.splicePoint] == UInt8(ascii: "}")
                StoredValue.appendVersion(revision, isLast: isLast, to: &out)
                copied = stored.splicePoint
            }
            out += stored.value[copied..<run.lowerBound]
            copied = run.upperBound
        }
        return out
    }

    /// Passes the entries and the closing brace. Returns whether the text was regular.
    private mutating func readEntries(
        _ cursor: inout CompactJSONCursor, _ text: UnsafeBufferPointer<UInt8>
    ) -> Bool {
        repeat {
            guard cursor.next == UInt8(ascii: "\"") else { return false }
            cursor.skipValue()
            cursor.expect(":")
            guard cursor.skip("\"") else { return false }
            let start: Int = cursor.position
            let valid: Int = unsafe Self.endOfBlocks(from: start, in: text)
            entries.append(start..<max(start, valid - 4))
            // The byte before is the opening quote, or a character that may stand for it.
            guard let end: Int = unsafe JSON.endOfString(at: valid - 1, in: text.span) else {
                return false
            }
            cursor.position = end
        } while cursor.skip(",")
        return cursor.skip("}")
    }

    /// Passes blocks while all their characters are of the alphabet.
    private static func endOfBlocks(from start: Int, in text: UnsafeBufferPointer<UInt8>) -> Int {
        unsafe withUnsafeTemporaryAllocation(of: UInt8.self, capacity: blockBytes) { scratch in
            var end: Int = start
            while text.count - end >= blockBytes, let out = scratch.baseAddress,
                case let block = unsafe UnsafeBufferPointer(rebasing: text[end..<end + blockBytes]),
                unsafe Base64.decode(block, into: out) == .success(blockBytes / 4 * 3)
            {
                end += blockBytes
            }
            return end
        }
    }
}
