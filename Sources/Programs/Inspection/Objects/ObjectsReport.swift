import Basics
import Documents
import Host
import Keyspace
import KeyspaceInspection
import Kinds
import Objects

/// `objects`: Kubernetes objects by kind, namespace, name and revision.
struct ObjectsReport {
    let source: Source
    let values: ValueReader
    /// Kinds and categories; none stands for every kind.
    let types: [String]
    let name: String?
    let namespace: String?
    /// 0 until the first read fixes it, so that a live replica shows one state.
    var revision: Int64
    let limit: Int
    let format: ManifestFormat?
    /// The definitions that cannot be read, whose objects are therefore not found.
    var unreadableDefinitions: Int = 0

    mutating func write(to output: Output) throws {
        let chosen: [ObjectType] = try chooseTypes()
        var manifests: ManifestWriter? = format.map {
            ManifestWriter(format: $0, values: values, output: output, isList: !isOne(of: chosen))
        }
        var rows: [[String]] = [["NAMESPACE", "NAME", "REVISION", "SIZE"]]
        var (shown, generated, unreadable): (Int, Int, Int) = (0, 0, 0)
        for type in chosen where shown < limit {
            let isNamed: Bool = types.contains(where: type.isNamed)
            try each(type, isOne: isOne(of: chosen)) { [self] namespace, name, found in
                guard shown < limit else { return }
                shown += 1
                let isStale: Bool = source.mayBeStale(found.key, revision: revision)
                guard format != nil || output.isJSON else {
                    let size: String =
                        Output.size(found.value.count) + (isStale ? Output.staleMark : "")
                    return rows.append(
                        [namespace, "\(type.label)/\(name)", "\(found.modRevision)", size])
                }
                let content = values.shown(found.value, at: found.key, revision: found.modRevision)
                if format == nil {
                    let json: JSON = ObjectReport.json(found).marked(mayBeStale: isStale)
                    output.write(content.added(to: json).bytes())
                    if values.showsSecrets, case .hidden = content { unreadable += 1 }
                } else if !isNamed, let kind = type.builtIn, let json = content.object,
                    Manifest.isGenerated(json, kind: kind)
                {
                    (shown, generated) = (shown - 1, generated + 1)
                } else {
                    manifests?.write(found, content, mayBeStale: isStale)
                }
            }
        }
        if rows.count > 1 { output.table(rows) }
        output.flush()
        if generated > 0 {
            Output.complain(
                "left out \(counted(generated, "object")) that a cluster makes by"
                    + " itself; name a kind to get all of it")
        } else if shown == 0 {
            let place: String = namespace.map { " in the namespace \($0)" } ?? ""
            if let name {
                throw DumpError("there is no \(types.joined(separator: ","))/\(name)\(place)")
            }
            Output.complain("no objects found\(place)")
        }
        if types.isEmpty { try noteOthers(than: chosen) }
        try manifests?.finish()
        if unreadable > 0 { throw DumpError("\(counted(unreadable, "object")) could not be read") }
        let areAllNamed: Bool = types.allSatisfy { text in chosen.contains { $0.isNamed(text) } }
        if unreadableDefinitions > 0, types.isEmpty || !areAllNamed {
            throw DumpError("the objects of \(counted(unreadableDefinitions, "CRD")) were not read")
        }
    }

    /// Whether the arguments name a single key.
    private func isOne(of chosen: [ObjectType]) -> Bool {
        name != nil && chosen.count == 1 && (namespace != nil || !chosen[0].isNamespaced)
    }

    private mutating func chooseTypes() throws -> [ObjectType] {
        var known: [ObjectType] = Kinds.builtIn.filter(\.isStored).map { ObjectType($0) }
        if types.isEmpty || !types.allSatisfy({ text in known.contains { $0.isNamed(text) } }) {
            let definitions: KeyRange = ResourceKind.customResourceDefinition.prefix()
            var unreadable: Int = 0
            revision = try source.values(definitions, revision: revision) { found in
                if let json = values.plain(found.value, at: found.key, revision: 0).object {
                    known.append(ObjectType(definition: json))
                } else {
                    Output.complain("\(found.key.readable) cannot be read")
                    unreadable += 1
                }
            }
            unreadableDefinitions = unreadable
        }
        var chosen: [ObjectType] = types.isEmpty ? known : []
        for text in types {
            let named: ObjectType? = known.first { $0.isNamed(text) }
            let found: [ObjectType] =
                named.map { [$0] } ?? known.filter { $0.categories.contains(text) }
            if found.isEmpty { throw DumpError("\(source.path) has no kind named \(text)") }
            if namespace != nil, !found.contains(where: \.isNamespaced) {
                throw DumpError("--namespace does not apply to \(text), which are in none")
            }
            chosen += found
        }
        var seen: Set<Bytes> = []
        return chosen.filter { seen.insert($0.prefix).inserted }.sorted { $0.rank < $1.rank }
    }

    private mutating func each(
        _ type: ObjectType, isOne: Bool, _ visit: (String, String, KeyValue) -> Void
    ) throws {
        var (prefix, wanted): (Bytes, String?) = (type.prefix, name)
        if let namespace {
            guard type.isNamespaced || type.builtIn == .namespace else { return }
            if type.isNamespaced { prefix += (namespace + "/").utf8 } else { wanted = namespace }
        }
        func take(_ found: KeyValue) {
            let parts: [String] = found.key.dropFirst(type.prefix.count).split(separator: 0x2f)
                .map { Bytes($0).readable }
            guard let last = parts.last, wanted ?? last == last else { return }
            visit(parts.count > 1 ? parts[0] : "-", last, found)
        }
        if isOne, let name {
            if let found = try source.get(prefix + name.utf8, revision: revision) { take(found) }
        } else {
            revision = try source.values(.prefix(prefix), revision: revision, take)
        }
    }

    /// Names the resources of kube-apiserver that Martlet lacks.
    private func noteOthers(than known: [ObjectType]) throws {
        var others: Set<String> = []
        let registry: KeyRange = .prefix(Bytes("/registry/".utf8))
        for gap in registry.parts(outside: known.map(\.prefix)) {
            try source.keys(gap, revision: revision) { found in
                let owner: ArraySlice<UInt8>? = found.key.split(separator: 0x2f).dropLast().last
                if let namespace, owner?.elementsEqual(namespace.utf8) != true { return }
                others.insert(Bytes(found.key.dropFirst(10).prefix { $0 != 0x2f }).readable)
            }
        }
        others.subtract(["ranges", "masterleases", "peerserverleases", "health"])
        for name in others.sorted() {
            Output.complain("left out keys of no known kind in /registry/\(name)")
        }
    }
}
