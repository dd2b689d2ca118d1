/// The fewest lines to remove and to add, so that one text becomes another.
package struct LineEdits {
    /// The search takes quadratic time and memory, so longer texts count as replaced whole.
    private static let linesMax: Int = 5000

    private var isRemoved: [Bool]
    private var isAdded: [Bool]
    /// How many lines have taken part in the search.
    package private(set) var searchedCount: Int = 0

    package init(from before: [String], to after: [String]) {
        isRemoved = [Bool](repeating: true, count: before.count)
        isAdded = [Bool](repeating: true, count: after.count)
        guard before.count + after.count <= Self.linesMax else { return }
        // A line that only one text has is an edit in any case, and would only slow the search.
        let numbers: [String: Int] = Dictionary(zip(before, 0...)) { first, _ in first }
        let afterNumbers: [Int?] = after.map { numbers[$0] }
        let shared: Set<Int> = Set(afterNumbers.compactMap(\.self))
        guard !shared.isEmpty else { return }
        let beforeNumbers: [Int?] = before.map { numbers[$0] }
        let old: [Int] = before.indices.filter { beforeNumbers[$0].map(shared.contains) == true }
        let new: [Int] = after.indices.filter { afterNumbers[$0] != nil }
        for line in old { isRemoved[line] = false }
        for line in new { isAdded[line] = false }
        searchedCount = old.count + new.count
        for step in new.map({ afterNumbers[$0] }).difference(from: old.map { beforeNumbers[$0] }) {
            switch step {
            case .remove(let offset, _, _): isRemoved[old[offset]] = true
            case .insert(let offset, _, _): isAdded[new[offset]] = true
            }
        }
    }

    /// False for a line that the earlier text does not have.
    package func removes(_ line: Int) -> Bool {
        isRemoved.indices.contains(line) && isRemoved[line]
    }

    /// False for a line that the later text does not have.
    package func adds(_ line: Int) -> Bool { isAdded.indices.contains(line) && isAdded[line] }
}
