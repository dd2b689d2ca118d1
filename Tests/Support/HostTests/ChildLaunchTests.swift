import Glibc
import Host
import Testing

struct ChildLaunchTests {
    private func output(of launch: ChildLaunch) async throws -> String {
        let log = "/tmp/martlet-launch-\(UInt64.random(in: 0 ... .max))"
        defer { Files.remove(log) }
        let pid = try launch.start(logPath: log)
        #expect(try await onThread { ChildExit.wait(for: pid) }.code == 0)
        return try Files.loadText(log)
    }

    @Test func `A daemon has only the variables that it is given`() async throws {
        var launch = ChildLaunch(daemon: ["/usr/bin/env"], isTied: false)
        launch.variables = ["ONLY=this"]
        #expect(try await output(of: launch) == "ONLY=this\n")
        launch.inheritsEnvironment = true
        let text = try await output(of: launch)
        #expect(text.contains("PATH=") && text.hasSuffix("\nONLY=this\n"))
    }

    @Test(arguments: [false, true])
    func `A child leads its group, and on request its session`(hasSession: Bool) async throws {
        var launch = ChildLaunch(["/bin/cat", "/proc/self/stat"])
        launch.hasOwnSession = hasSession
        let fields = try await output(of: launch).split(separator: " ")
        #expect(fields[4] == fields[0])
        #expect((fields[5] == fields[0]) == hasSession)
    }

    @Test func `A child gets no input, and the fourth descriptor`() async throws {
        let descriptor = unsafe open("/dev/zero", O_RDONLY | O_CLOEXEC)
        defer { close(descriptor) }
        var launch = ChildLaunch(["/bin/readlink", "/proc/self/fd/0", "/proc/self/fd/3"])
        launch.fourthDescriptor = descriptor
        #expect(try await output(of: launch) == "/dev/null\n/dev/zero\n")
    }

    @Test func `A tied child ends with the thread that started it`() async throws {
        let log = "/tmp/martlet-tied-\(UInt64.random(in: 0 ... .max))"
        defer { Files.remove(log) }
        let pid = try await onThread {
            let launch = ChildLaunch(
                daemon: ["/bin/sh", "-c", "echo; exec sleep 120"], isTied: true)
            let pid = try launch.start(logPath: log)
            while try Files.read(log).isEmpty, ChildExit.reap(pid) == nil { usleep(10_000) }
            return pid
        }
        let exit = try await onThread { ChildExit.wait(for: pid) }
        #expect(exit.signal == SIGKILL && exit.code == nil)
    }
}
