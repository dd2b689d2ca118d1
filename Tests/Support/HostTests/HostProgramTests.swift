import Glibc
import Host
import Testing

@Suite(.timeLimit(.minutes(2))) struct HostProgramTests {
    @Test func `Input larger than a pipe comes back with the status and errors`() async throws {
        let input = [UInt8](repeating: 7, count: 1 << 20)
        let result = try await HostProgram.run(
            "sh", ["-c", "cat; echo no >&2; exit 3"], input: input)
        #expect(result.output == input)
        #expect(result.errorText == "no")
        #expect(result.status == 3)
    }

    @Test func `Arguments stay text and a missing program is an error`() throws {
        #expect(try HostProgram.runBlocking("echo", ["$HOME; *"]).outputText == "$HOME; *\n")
        #expect(throws: HostError.self) { try HostProgram.runBlocking("no-such-program", []) }
        #expect(throws: HostError.self) { try HostProgram.runBlocking("echo", ["a\0b"]) }
        #expect(throws: HostError.self) { try HostProgram.runBlocking("/tmp", []) }
    }

    @Test func `Bytes of the environment that are not UTF-8 reach the program`() async {
        await #expect(processExitsWith: .success) {
            unsafe setenv("LATIN1", [0x63, -0x17, 0] as [CChar], 1)
            let result = try HostProgram.runBlocking("printenv", ["LATIN1"])
            #expect(result.output == [0x63, 0xe9, 0x0a])
        }
    }

    @Test func `A signal is a status, and a failure has the last words`() throws {
        #expect(try HostProgram.runBlocking("sh", ["-c", "kill -TERM $$"]).status == 128 + SIGTERM)
        let script = "echo 'sh: one' >&2; echo noise >&2; echo two >&2; exit 1"
        let error = #expect(throws: HostError.self) {
            try HostProgram.output("sh", ["-c", script], omitting: "noise")
        }
        #expect(error?.message == "sh: one; two")
    }

    @Test func `A program inherits no descriptor and no blocked or ignored signal`() async throws {
        signal(SIGPIPE, SIG_IGN)
        let open = fcntl(STDERR_FILENO, F_DUPFD, 100)
        defer { close(open) }
        // The fourth is the listing's own.
        #expect(try await HostProgram.run("ls", ["/proc/self/fd"]).outputText == "0\n1\n2\n3\n")
        let masks = try await HostProgram.run("grep", ["-E", "^Sig(Blk|Ign)", "/proc/self/status"])
            .outputText.split(separator: "\n").map { UInt64($0.suffix(16), radix: 16) ?? .max }
        // glibc keeps signals 32 and 33 to itself.
        #expect(masks.map { $0 & ~(3 << 31) } == [0, 0])
    }

    @Test func `A late program is killed with its descendants, and reaped`() async throws {
        let file = "/tmp/martlet-late-\(UInt64.random(in: .min ... .max))"
        defer { Files.remove(file) }
        let script = "trap '' TERM; sleep 600 & echo $$ $! >\"$0\"; wait"
        var pids: [Substring] = []
        // On a busy machine, the shell can be killed before it has written the file.
        for seconds in [2, 8, 32] where pids.isEmpty {
            let error = await #expect(throws: HostError.self) {
                try await HostProgram.run("sh", ["-c", script, file], within: .seconds(seconds))
            }
            #expect(error?.message == "sh did not finish within \(seconds) s and was killed")
            pids = try (Files.readTextIfPresent(file) ?? "").split { $0.isWhitespace }
        }
        try #require(pids.count == 2)
        // The orphan is not this process's to reap.
        while Files.exists("/proc/\(pids[0])")
            || Files.kernelText("/proc/\(pids[1])/stat")?.contains(") Z ") == false
        {
            try await Task.sleep(for: .milliseconds(10))
        }
    }

    @Test func `A cancelled task still runs its program`() async throws {
        let task = Task {
            unsafe withUnsafeCurrentTask { unsafe $0?.cancel() }
            return try await HostProgram.run("echo", ["done"]).outputText
        }
        #expect(try await task.value == "done\n")
    }

    @Test func `Blocking calls end although they fill the cooperative pool`() async throws {
        try await withThrowingTaskGroup(of: String.self) { tasks in
            for _ in 0..<4 * sysconf(Int32(_SC_NPROCESSORS_ONLN)) {
                tasks.addTask { try HostProgram.output("sh", ["-c", "sleep 0.05; echo done"]) }
            }
            for try await output in tasks { #expect(output == "done\n") }
        }
    }
}
