import Basics
import Documents
import Kinds
import Objects

/// Keeps an undo from deleting an excluded object by way of another one.
extension Rewinder {
    /// A claim counts as excluded if its volume is.
    func isExcluded(_ object: Object) -> Bool {
        rewind.excludes(ObjectName(object)) || object.namedVolume.map(rewind.excludes) == true
    }

    func mayLose(_ holder: Object) -> Bool { rewind.prunes && !isExcluded(holder) }

    /// Ends a sentence about the loss of the object.
    func remedy(_ holder: Object) -> String {
        isExcluded(holder) ? ", and that is excluded" : "; --prune allows it"
    }

    /// Those of a namespace or, for an empty name, of the cluster.
    func excludedObjects(in namespace: String) -> [Object] {
        var kinds: [ResourceKind] = []
        for kind in rewind.excluded.map(\.kind) {
            for one in kind == .persistentVolume ? [kind, .persistentVolumeClaim] : [kind]
            where !kinds.contains(one) && (namespace.isEmpty || one.isNamespaced) {
                kinds.append(one)
            }
        }
        return kinds.flatMap { list($0, in: namespace) }.filter(isExcluded)
    }

    /// Leaves out the removal of what contains an excluded object, and says what the others hold.
    func protectContents() {
        var kept: [Subject] = []
        for subject in removals {
            guard let now: Object = subject.now else { continue }
            var excluded: Object? = isExcluded(now) ? now : nil
            if now.kind == .namespace {
                excluded = excludedObjects(in: now.name).first
            } else if now.kind == .customResourceDefinition {
                excluded = excludedObjects(in: "").first { $0.kind.qualifiedPlural == now.name }
            }
            if let excluded {
                let what: String = excluded == now ? "its volume" : shown(excluded)
                outcome.leaveOut(subject.name, "\(what) is excluded, and would be deleted with it")
                continue
            }
            kept.append(subject)
            guard now.holdsData, !now.isStorage else { continue }
            outcome.notes.append("all objects of \(subject.name) are deleted with it")
            for claim in now.kind == .namespace ? list(.persistentVolumeClaim, in: now.name) : [] {
                outcome.notes.append("\(shown(claim)) is deleted with \(subject.name)")
            }
        }
        removals = kept
    }

    /// A misspelled exclusion protects nothing.
    func nameIdleExclusions() {
        let texts: [String] = outcome.notes + outcome.remainders.map(\.text)
        for name in rewind.excluded where !name.name.isEmpty {
            let isUsed: Bool =
                rewind.subjects.contains { $0.name.kind == name.kind && $0.name.name == name.name }
                || texts.contains { $0.contains(name.description) }
            if !isUsed { outcome.notes.append("--exclude \(name) matches no changed object") }
        }
    }
}
