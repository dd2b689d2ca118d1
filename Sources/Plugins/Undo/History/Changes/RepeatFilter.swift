package import Basics
package import Journal

/// Passes only the first few journal entries in which the same program wrote the same objects.
/// Operators also beat in the data of a ConfigMap or in a spec, where each write is an action.
package struct RepeatFilter {
    package static let passedMax: Int = 32
    private static let patternsMax: Int = 10_000
    private static let entryBytesMax: Int = 1024
    private static let head: String = #"{"format":1,"time":"#

    /// By the text of an entry after its time, which spares a repeat its parsing.
    private var counts: [String: Int] = [:]

    package init() {}

    /// Nil for a repeat, and for a value in an unknown format. What kubectl, Helm and Martlet's
    /// commands wrote always passes.
    package mutating func entry(_ value: Bytes) -> JournalEntry? {
        guard value.count <= Self.entryBytesMax else { return JournalEntry(value) }
        let text = String(decoding: value, as: UTF8.self)
        guard text.hasPrefix(Self.head),
            let end = text.utf8.dropFirst(Self.head.utf8.count).firstIndex(of: UInt8(ascii: ","))
        else { return JournalEntry(value) }
        let pattern = String(text[end...])
        let count = counts[pattern] ?? 0
        guard count < Self.passedMax, let entry = JournalEntry(value) else { return nil }
        if let author = entry.client,
            author.session != nil || WriteNature.Writer.isTool(manager: author.manager)
        {
            return entry
        }
        if counts.count >= Self.patternsMax { counts = [:] }
        counts[pattern] = count + 1
        return entry
    }
}
