import Backup
import Basics
import Catalogue
import Host
import HostFiles
import VolumeCopies

extension VolumeOrigins {
    /// Names each backup by its last path component and the copy's instant. A copy that was waiting
    /// already when it was saved keeps the origin that it had.
    static func write(_ copies: [(name: String, found: RestorePlan.Choice)], in folder: String)
        throws
    {
        var origins: [String: String] = [:]
        for (name, one) in copies {
            let said = one.copy.record.outcome.remark ?? ""
            origins[name] =
                said.firstRange(of: remark + ", ").map { String(said[$0.upperBound...]) }
                ?? "\(one.source.location.split(separator: "/").last ?? "") of"
                + " \(one.copy.instant.rfc3339)"
            if one.copy.verdict != .good {
                origins[name + flawSuffix] = "the copy that was restored was not good"
            }
        }
        try Files.replace(folder + fileName, with: try JoinCoding.encode(origins))
    }
}
