import ArgumentParser
import Basics
import Glibc
import Host
import Settings
import Supervisor

/// Runs a command's work and turns what goes wrong into one line and an exit code; a supervisor
/// hears of it too.
func reportingErrors(
    to link: SupervisorLink? = nil, _ body: () async throws -> Void
) async throws {
    do {
        try await body()
    } catch {
        let error = CommandError(wrapping: error)
        reportError(error)
        link?.send(.failed(error.message))
        throw ExitCode(error.exitCode)
    }
}

/// Writes `error: …` to standard error.
func reportError(_ error: CommandError) {
    let line = Bytes("error: \(error.message)\n".utf8)
    _ = unsafe line.withUnsafeBytes { unsafe write(STDERR_FILENO, $0.baseAddress, $0.count) }
}
