package import Host
import ReplicaCore
import Store

extension CommandError {
    package init(wrapping error: any Error) {
        switch error {
        case let error as CommandError: self = error
        case let error as StoreError:
            self.init(
                error.message + (error.isConnectionRefused ? "; is the cluster running?" : ""))
        case let failure as ReplicaFailure:
            self.init(failure.description, exitCode: failure.exitCode)
        default: self.init("\(error)")
        }
    }
}
