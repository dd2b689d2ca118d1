import Host
import Testing

@Suite struct SubprocessTests {
    @Test func `Input larger than a pipe comes back with the status and errors`() async throws {
        let input = [UInt8](repeating: 7, count: 1 << 20)
        let result = try await Subprocess.run(
            "sh", ["-c", "cat; echo no >&2; exit 3"], input: input)
        #expect(result.output == input)
        #expect(result.errorText == "no")
        #expect(result.status == 3)
    }

    @Test func `Arguments stay text and a missing program is an error`() throws {
        #expect(try Subprocess.runBlocking("echo", ["$HOME; *"]).outputText == "$HOME; *\n")
        #expect(throws: FileError.self) { try Subprocess.runBlocking("no-such-program", []) }
    }
}
