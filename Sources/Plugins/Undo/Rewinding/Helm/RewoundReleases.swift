package import Objects
import Views

/// The Helm releases whose records an undo takes back. Their objects must follow, because Helm
/// upgrades and uninstalls only what its records list.
package struct RewoundReleases {
    /// By release: the field managers of its records, in lower case.
    private var writers: [String: Set<String>] = [:]

    package init(_ rewind: Rewind) {
        var excluded: [String] = []
        for subject in rewind.subjects {
            guard let object = subject.now ?? subject.then, let record = HelmRecord(object) else {
                continue
            }
            if rewind.excludes(subject.name) { excluded.append(record.release) }
            let isByProgram =
                subject.decidingProgram != nil || !subject.programs.isEmpty && subject.edits.isEmpty
            if subject.isState, isByProgram { continue }
            let isNewRelease = subject.isState && subject.then == nil && !subject.supersedesRelease
            let isSame =
                subject.then?.uid == subject.now?.uid
                && subject.then.flatMap(HelmRecord.init)?.status == record.status
            guard !isSame, !isNewRelease || rewind.prunes else { continue }
            writers[record.release, default: []].formUnion(Self.managers(of: object))
        }
        for release in excluded { writers[release] = nil }
    }

    package var isEmpty: Bool { writers.isEmpty }

    /// Whether the object is part of one of them. Someone's copy of a part is not, although it
    /// has the same annotations.
    package func contain(_ object: Object) -> Bool {
        guard let release = HelmRecord.release(of: object), let writers = writers[release],
            object.controllerOwner == nil
        else { return false }
        return Self.managers(of: object).contains { writers.contains($0) || $0.contains("helm") }
    }

    private static func managers(of object: Object) -> [String] {
        object.meta.managedFields.map { $0.manager.lowercased() }
    }
}
