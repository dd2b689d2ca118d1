import CRI
import Testing

@Suite struct SandboxProcessTests {
    @Test(arguments: [
        ("7 (sh) S 5 7 7 0 -1 4194560 90 0", true),
        ("7 (a) R 1 (b) S 5 7 7 0 -1 4194560 90 0", true),
        // runc waits before it executes the program.
        ("7 (runc:[2:INIT]) S 5 7 7 0 -1 4194624 90 0", false),
        ("7 (sh) R 5 7 7 0 -1 4194560 90 0", false), ("7 (sh) D 5 7 7 0 -1 4194560 90 0", false),
        ("7 (sh) Z 5 7 7 0 -1 4227084 90 0", false), ("7 (sh) S 5", false), ("", false),
    ])
    func `Only a program that was executed and sleeps has settled`(stat: String, expected: Bool) {
        #expect(SandboxProcess.hasSettled(stat: stat) == expected)
    }
}
