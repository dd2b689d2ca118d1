import Basics
import CLI
import Testing

struct LineEditsTests {
    @Test(arguments: 1...4 as ClosedRange<UInt64>)
    func theEditsAreAsFewAsThoseOfAPlainSearch(seed: UInt64) {
        var random = SeededRandom(seed: seed)
        for _ in 0..<100 {
            let kinds: Int = 1 + random.below(30)
            let texts: [[String]] = (0..<2).map { _ in
                (0..<random.below(25)).map { _ in "line \(random.below(kinds))" }
            }
            let (before, after) = (texts[0], texts[1])
            let edits = LineEdits(from: before, to: after)
            let kept: [String] = before.indices.filter { !edits.removes($0) }.map { before[$0] }
            #expect(kept == after.indices.filter { !edits.adds($0) }.map { after[$0] })
            #expect(before.count - kept.count == after.difference(from: before).removals.count)
        }
    }

    @Test(arguments: [200, 2000])
    func rewrittenLinesAreNotSearched(count: Int) {
        let texts = ["old", "new"].map { word in ["{"] + (0..<count).map { "\(word) \($0)" } }
        let edits = LineEdits(from: texts[0], to: texts[1])
        #expect(edits.searchedCount == 2)
        #expect(!edits.removes(0) && edits.removes(count) && edits.adds(count))
    }
}
