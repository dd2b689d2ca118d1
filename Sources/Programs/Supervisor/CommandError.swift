import ReplicaCore
import Store

/// One clear line for the person at the terminal, and the exit code that goes with it.
package struct CommandError: Error, CustomStringConvertible {
    package var message: String
    package var exitCode: Int32

    package init(_ message: String, exitCode: Int32 = 1) {
        self.message = message
        self.exitCode = exitCode
    }

    package var description: String { message }
}

extension CommandError {
    package init(wrapping error: any Error) {
        switch error {
        case let error as CommandError: self = error
        case let error as StoreError:
            let isDown: Bool = error.message.hasSuffix("connection refused")
            self.init(error.message + (isDown ? "; is the cluster running?" : ""))
        case let failure as ReplicaFailure:
            self.init(failure.description, exitCode: failure.exitCode)
        default: self.init("\(error)")
        }
    }
}
