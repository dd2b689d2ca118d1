import CLI
import Testing

struct LeadingFlagsTests {
    @Test(arguments: [
        ("-n shop history cm/a", "history -n shop cm/a"),
        ("-n diff --context=c -nx undo cm/a", "undo -n diff --context=c -nx cm/a"),
        ("history -n shop diff", "history -n shop diff"), ("--token t agent", "--token t agent"),
        ("--help apply", "--help apply"), ("store history", "store history"), ("-n", "-n"),
    ])
    func theSubcommandMovesToTheFront(given: String, expected: String) {
        let words: [String] = given.split(separator: " ").map(String.init)
        #expect(LeadingFlags.reorder(words).joined(separator: " ") == expected)
    }
}
