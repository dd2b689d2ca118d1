import Host
import HostFiles
import Inspection
import Restoring

extension ServerCommand {
    /// `--restore --dry-run`: converts the old cluster in a temporary folder, and reports.
    static func rehearse(_ request: RestoreRequest, _ options: HostOptions) throws {
        defer { request.removeCopy() }
        let scratch: String = try Spool.makeGuardedFolder()
        defer { Files.remove(scratch) }
        for line in try KubernetesImport.rehearse(request, options, scratch: scratch) {
            print(line)
        }
        print("nothing was changed; to move the cluster, run this again without --dry-run")
    }
}
