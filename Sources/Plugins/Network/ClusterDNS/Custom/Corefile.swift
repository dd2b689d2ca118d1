/// One line of CoreDNS's configuration, with the block that follows it.
struct CorefileEntry {
    private static let depthMax: Int = 8

    var words: [String]
    var block: [CorefileEntry] = []

    /// Nil if the braces do not match.
    static func all(in text: String) -> [CorefileEntry]? {
        // The entries of each block that is open.
        var levels: [[CorefileEntry]] = [[]]
        for line in text.split(whereSeparator: \.isNewline) {
            var isNew: Bool = true
            for word in line.split(whereSeparator: \.isWhitespace) {
                if word.hasPrefix("#") { break }
                let top: Int = levels.count - 1
                switch word {
                case "{":
                    guard !levels[top].isEmpty, top < depthMax else { return nil }
                    levels.append([])
                case "}":
                    guard top > 0 else { return nil }
                    let block: [CorefileEntry] = levels.removeLast()
                    levels[top - 1][levels[top - 1].count - 1].block += block
                default:
                    if isNew { levels[top].append(CorefileEntry(words: [])) }
                    let isQuoted: Bool = word.count > 1 && word.first == "\"" && word.last == "\""
                    levels[top][levels[top].count - 1].words.append(
                        String(isQuoted ? word.dropFirst().dropLast() : word))
                }
                isNew = word == "{" || word == "}"
            }
        }
        return levels.count == 1 ? levels[0] : nil
    }
}
