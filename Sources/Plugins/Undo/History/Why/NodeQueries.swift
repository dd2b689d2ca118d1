package import Basics
package import Diagnosis
package import Documents

/// The way to what only a node knows. No call writes to the store, and each ends within seconds.
package protocol NodeQueries: Sendable {
    /// By UID, the agent's observations of those of the pods that it runs, and of any whose
    /// connections keep failing.
    func observe(pods uids: [String], on node: String) async throws -> JSON
    func tail(of log: LogSource) async throws -> Bytes
}
