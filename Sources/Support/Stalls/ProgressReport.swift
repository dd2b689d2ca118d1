import Basics

/// What a process tells its supervisor every two seconds.
package struct ProgressReport: Sendable, Equatable {
    private static let verdicts: Locked<[String: String]> = Locked([:])

    /// The counters of the parts that have work, by name.
    package var counters: [String: UInt64] = [:]
    /// A sentence for each stall that the process has found in what it watches itself.
    package var stalls: [String] = []

    package init() {}

    /// The report of this process.
    package static var current: ProgressReport {
        var report = ProgressReport()
        report.counters = ProgressCounter.busy
        report.stalls = verdicts.withLock { $0.values.sorted() }
        return report
    }

    /// Puts a verdict into this process's reports, or with nil takes it out.
    package static func setStall(_ sentence: String?, of subject: String) {
        verdicts.withLock { $0[subject] = sentence }
    }

    /// One line of fields between tabs, each either `COUNTER NAME` or `! SENTENCE`.
    package var line: String {
        (counters.map { "\($1) \($0)" } + stalls.map { "! " + $0 })
            .map { String($0.prefix(400).map { $0 == "\t" || $0.isNewline ? " " : $0 }) }
            .joined(separator: "\t")
    }

    /// Ignores fields of other forms, so that a later release can add some.
    package init(line: Substring) {
        for field in line.split(separator: "\t") {
            let words: [Substring] = field.split(separator: " ", maxSplits: 1)
            guard words.count == 2 else { continue }
            if words[0] == "!" { stalls.append(String(words[1])) }
            if let counter = UInt64(words[0]) { counters[String(words[1])] = counter }
        }
    }
}
