import Credentials
import Documents
import HTTP
package import Host
import HostFiles
import Streams
import Supervisor

extension ClusterHealth {
    /// How many findings `martlet why` has for the whole cluster, or why that is not known. Nil
    /// where no Kubernetes API runs.
    package func findingCount() async -> Result<Int, HostError>? {
        guard !layout.isStoreOnly, RunningSupervisor(lockPath: directory.lockPath) != nil else {
            return nil
        }
        do {
            let host = try hostFiles.joined
            guard host?.identity.role != .agent, host?.isWitness != true else {
                throw HostError("only a server's keys may read them")
            }
            let answer: JSON? = try await unlessServerStalls {
                let client = try await AdminClient(hostFiles, user: "kubernetes-admin")
                defer { client.connection.close() }
                return try await withTimeout(milliseconds: 10_000) {
                    try await client.call("GET", "/martlet/v1/why?skipCauses=true&limit=1")
                }
            }
            guard let count = answer?["count"]?.intValue else {
                throw HostError("the server's release has no findings")
            }
            return .success(Int(count))
        } catch {
            return .failure(HostError(wrapping: error))
        }
    }
}
