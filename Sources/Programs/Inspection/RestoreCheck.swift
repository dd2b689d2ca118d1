package import Host

/// `martlet store snapshot verify` for all that a restore or an import takes.
package enum RestoreCheck {
    /// Checks every byte and returns the line to print; nil, unchecked, for a snapshot of Martlet.
    /// The error has exit code 1 for damage, and 2 for what cannot be read.
    package static func verdict(on path: String, identity: String?, needsHash: Bool)
        throws(CommandError) -> String?
    {
        let place: Place
        do { place = try Place(path) } catch {
            throw CommandError("no snapshot can be read: \(error)", exitCode: 2)
        }
        guard place.decompressed == nil else {
            throw CommandError("\(path) is compressed; unpack it for a restore", exitCode: 2)
        }
        if identity != nil, !place.needsIdentity {
            throw CommandError("--backup-identity: \(path) is not encrypted", exitCode: 2)
        }
        if !needsHash, place.kind != .etcdDatabase {
            throw CommandError("--skip-hash-check: \(path) is no database of etcd", exitCode: 2)
        }
        if place.kind == .snapshot { return nil }
        var report = VerifyReport(place, identity: identity, to: Output(isJSON: false) { _ in })
        if place.kind == .etcdDatabase { report.checksHash = needsHash }
        report.triesStart = false
        let code: Int32 = report.run()
        let problems: String = report.problems.joined(separator: "; ")
        if code == 1 { throw CommandError("the snapshot is damaged: \(problems)", exitCode: 1) }
        guard code == 0, let state = report.newest else {
            let why: String = code == 0 ? "\(path) holds none" : problems
            throw CommandError("no snapshot can be read: \(why)", exitCode: 2)
        }
        return "\(path) is in order: revision \(state.revision), \(state.keys) keys"
    }
}
