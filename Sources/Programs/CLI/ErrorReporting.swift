import ArgumentParser
import Basics
package import Host
import HostFiles
import Inspection
import Supervisor

extension HostError {
    /// The code that docs/exit-codes.md lists for the error's kind.
    package var exitCode: Int32 {
        switch kind {
        case .failed: 1
        case .unreadableInput: 2
        case .incomplete: 3
        case .usage: 64
        case .syncFailed: FatalExit.syncFailed.rawValue
        case .foreignDirectory: FatalExit.foreignDirectory.rawValue
        case .corrupt: FatalExit.corrupt.rawValue
        case .childExited(let status): status
        }
    }
}

/// Runs a command's work and turns what goes wrong into one line and an exit code; a supervisor
/// hears of it too. An `ExitCode` passes without a line.
func reportingErrors(
    to link: SupervisorLink? = nil, _ body: () async throws -> Void
) async throws {
    do {
        try await body()
    } catch let error where !(error is ExitCode) {
        let error = HostError(wrapping: error)
        ProcessLog.close()
        reportError(error)
        link?.send(.failed(advised(error.message, error.remedy)))
        throw ExitCode(error.exitCode)
    }
}

/// Runs a process of a host. Its supervisor, if it has one, hears of its progress and its errors.
func runSupervised(_ body: (SupervisorLink?) async throws -> Void) async throws {
    let link = SupervisorLink()
    link?.reportProgress()
    try await reportingErrors(to: link) { try await body(link) }
}

/// A message whose commands between backquotes work for this caller and cluster.
func hinted(_ message: String) -> String {
    message.contains("`") ? CommandWriter.current.completed(in: message) : message
}

/// Writes `error: …` to standard error.
func reportError(_ error: HostError) {
    say("error: \(advised(InputPath.named(in: error.message), error.remedy))", to: 2)
}

/// Writes the error, and returns the exit code to throw in its place.
func reported(_ error: HostError) -> ExitCode {
    reportError(error)
    return ExitCode(error.exitCode)
}
