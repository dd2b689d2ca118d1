import Backup
import Host
import HostFiles
import Restoring
import Supervisor

extension SavedStore {
    /// Fills a new data directory, and prints the notes. After an error nothing is left there.
    ///
    /// - Parameter verb: what an error says was not done, such as "imported".
    func lay(in place: NewClusterPlace, replicas: Int, verb: String) throws -> Outcome {
        var place: NewClusterPlace = place
        var notes: [String] = []
        if place.seed == nil { place.finish = { notes = try StoredCluster.adopt(seeded: $0) } }
        let outcome: Outcome = try place.lay(replicas: replicas) { scratch in
            do {
                let outcome: Outcome = try prepare(scratch: scratch)
                return (outcome.prepared.path, outcome)
            } catch {
                throw HostError("nothing is \(verb): \(error)")
            }
        }
        for note in notes + outcome.prepared.notes + [outcome.startNote] { print("note: \(note)") }
        return outcome
    }
}

extension CommandWriter {
    /// The command that runs a data directory as what its layout says it is.
    func up(_ layout: ClusterLayout, in path: String) -> String {
        martlet("up", in: path) + (layout.isStoreOnly ? " --store-only" : "")
            + (layout.isPlaintext ? " --plaintext" : "")
    }
}
