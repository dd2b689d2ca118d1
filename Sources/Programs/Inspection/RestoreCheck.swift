package import Host

/// `martlet store snapshot verify` for all that a restore or an import takes.
package enum RestoreCheck {
    /// Checks every byte and returns the line to print; nil, unchecked, for a snapshot of Martlet.
    /// The error has exit code 1 for damage, and 2 for what cannot be read.
    package static func verdict(on path: String, identity: String?, needsHash: Bool)
        throws(HostError) -> String?
    {
        let place: Place
        do { place = try Place(path) } catch {
            throw HostError("no snapshot can be read: \(error)", kind: .unreadableInput)
        }
        guard place.decompressed == nil else {
            throw HostError(
                "\(path) is compressed; unpack it for a restore", kind: .unreadableInput)
        }
        if identity != nil, !place.needsIdentity {
            throw HostError("--backup-identity: \(path) is not encrypted", kind: .unreadableInput)
        }
        if !needsHash, place.kind != .etcdDatabase {
            throw HostError(
                "--skip-hash-check: \(path) is no database of etcd", kind: .unreadableInput)
        }
        if place.kind == .snapshot { return nil }
        var report = VerifyReport(place, identity: identity, to: Output(isJSON: false) { _ in })
        if place.kind == .etcdDatabase { report.checksHash = needsHash }
        report.triesStart = false
        let code: Int32 = report.run()
        let problems: String = report.problems.joined(separator: "; ")
        if code == 1 { throw HostError("the snapshot is damaged: \(problems)") }
        guard code == 0, let state = report.newest else {
            let why: String = code == 0 ? "\(path) holds none" : problems
            throw HostError("no snapshot can be read: \(why)", kind: .unreadableInput)
        }
        return "\(path) is in order: revision \(state.revision), \(state.keys) keys"
    }
}
