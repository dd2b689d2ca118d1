import Basics
package import Host
import ReplicaCore
import Store

extension HostError {
    package init(wrapping error: any Error) {
        switch error {
        case let error as HostError: self = error
        case let error as StoreError:
            self.init(
                error.message + (error.isConnectionRefused ? "; is the cluster running?" : ""))
        case let failure as ReplicaFailure:
            self.init(failure.description, kind: Kind(failure.fatalExit))
        default: self.init("\(error)")
        }
    }

    /// A plain failure of a whole operation, which keeps the remedy of its cause.
    package init(_ outcome: String, because cause: any Error) {
        self = HostError(wrapping: cause).prefixed(outcome)
        kind = .failed
    }
}
