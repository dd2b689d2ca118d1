import Basics
import Encryption
import Host
import Migration

extension DumpOptions {
    /// Returns the exit code: 0, or 1 for damage, 2 for an error, and 3 if `compare` differs or
    /// `repair` is partial.
    func run(to output: Output) -> Int32 {
        defer { output.flush() }
        do {
            let place = try Place(path)
            let other: Place? = action == .compare ? try Place(operands[0]) : nil
            if backupIdentity != nil, other?.isEncrypted != true,
                !(action == .verify ? place.needsIdentity : place.isEncrypted)
            {
                throw DumpError("--backup-identity: \(path) is no encrypted backup")
            }
            if action == .verify {
                var report = VerifyReport(place, identity: backupIdentity, to: output)
                return report.run()
            }
            for case let one? in [place, other] where one.replicas.count > 1 {
                if action == .repair { throw DumpError("name one replica, such as \(one.path)") }
                Output.complain("reading \(one.path); no other replica is ahead")
            }
            return try place.decrypted(with: backupIdentity) { place in
                if showSecrets { try OutputPath.makePrivate() }
                if action == .repair {
                    let target: String = try OutputPath.folder(operands[0])
                    let report = RepairReport(place: place, target: target, isAgreed: yes)
                    return try report.write(to: output) ? 0 : 3
                }
                guard let other else { return try show(place, output) ? 1 : 0 }
                return try other.decrypted(with: backupIdentity) { try compare(place, $0, output) }
            }
        } catch {
            output.flush()
            Output.fail("\(error)")
            if !hex, [.get, .history].contains(action), operands[0].hasPrefix("0x") {
                Output.complain("for a key in hexadecimal, add --hex")
            }
            return 2
        }
    }

    /// Returns whether damage was met.
    private func show(_ place: Place, _ output: Output) throws -> Bool {
        let values: ValueReader = try valueReader(place)
        let operand: Bytes = namedKey ?? []
        if action == .log {
            let filter = LogReport.Filter(
                range: indexRange ?? 0 ... .max, term: term, type: type,
                key: namedKey, limit: limit)
            return try LogReport(place: place, filter: filter, values: noValues ? nil : values)
                .write(to: output)
        }
        let source = try Source(place, goal: revision)
        switch action {
        case .stat: if try StatReport(source: source).write(to: output) { return true }
        case .keys where deleted:
            try DeletedKeysReport(source: source, prefix: operand, limit: limit).write(to: output)
        case .keys:
            let report = KeysReport(
                source: source, prefix: operand, limit: limit, revision: revision)
            try operands.isEmpty ? report.writeGroups(to: output) : report.writeKeys(to: output)
        case .get:
            try ObjectReport(source: source, key: operand, values: values, format: format)
                .write(to: output, revision: revision)
        case .history:
            try HistoryReport(
                source: source, key: operand, limit: limit, values: noValues ? nil : values
            ).write(to: output)
        case .objects:
            var report = ObjectsReport(
                source: source, values: values,
                types: objectPath.first?.split(separator: ",").map(String.init) ?? [],
                name: objectPath.dropFirst().first, namespace: namespace, revision: revision,
                limit: limit, format: format)
            try report.write(to: output)
        case .diff:
            try DiffReport(
                source: source, from: Int64(operands[0]) ?? 0, to: Int64(operands[1]) ?? 0,
                limit: limit
            ).write(to: output)
        case .leases: try LeasesReport(source: source, limit: limit).write(to: output)
        case .members: try MembersReport(source: source).write(to: output)
        case .users:
            UsersReport(auth: try source.users(), showsSecrets: showSecrets).write(to: output)
        case .pages: try PagesReport(source: source).write(to: output)
        case .hash: try HashReport(source: source, revision: revision).write(to: output)
        case .export:
            try ExportReport(
                source: source, prefix: operand, revision: revision, values: values, limit: limit
            ).write(to: output)
        case .log, .verify, .repair, .compare: preconditionFailure("\(action) was run before")
        }
        return source.isDamaged
    }

    private func compare(_ place: Place, _ other: Place, _ output: Output) throws -> Int32 {
        let left = try Source(place, goal: revision)
        // LMDB takes one opening of a file per process.
        let isSame: Bool = Files.identity(place.file) == Files.identity(other.file)
        let right: Source = isSame ? left : try Source(other, goal: revision)
        var readers: [ValueReader] = try [place, other].map(valueReader)
        // A snapshot has no keys of its own, and may be of the other side's cluster.
        for side in 0...1 {
            readers[side].ownKeys = readers[side].ownKeys ?? readers[1 - side].ownKeys
        }
        let differs: Bool = try CompareReport(
            (left, readers[0]), (right, readers[1]), limit: limit, showsValues: !noValues,
            to: output
        ).write(revision: revision)
        return left.isDamaged || right.isDamaged ? 1 : differs ? 3 : 0
    }

    private func valueReader(_ place: Place) throws -> ValueReader {
        var reader = ValueReader(showsSecrets: showSecrets)
        if let file = encryptionProviderConfig {
            let bytes: Bytes = try Files.load(file)
            do { reader.upstreamKeys = try UpstreamKeys(configuration: bytes) } catch {
                throw DumpError("\(file): \(error)")
            }
        }
        if let file = secretsKeys {
            let text: String = try Files.loadText(file)
            do { reader.ownKeys = try SecretKeys(file: text) } catch {
                throw DumpError("\(file): \(error)")
            }
        } else {
            do { reader.ownKeys = try place.secretsKeys().map { try SecretKeys(file: $0) } } catch {
                reader.keyProblem = "pki/secrets.keys cannot be read: \(error)"
            }
        }
        return reader
    }
}
