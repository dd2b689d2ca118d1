import Kinds
import Objects

extension Rewinder {
    /// `martlet access grant` sets a namespace's Pod Security level. Without that level, a grant
    /// that outlasts the undo would amount to root on a node.
    func keepSecurityLevel(_ target: inout Object, of subject: Subject, _ now: Object) {
        let key: String = "pod-security.kubernetes.io/enforce"
        func confines(_ namespace: Object) -> Bool {
            namespace.label(key) ?? "privileged" != "privileged"
        }
        guard now.kind == .namespace, confines(now), !confines(target),
            list(.roleBinding, in: now.name).contains(where: {
                $0.name.hasPrefix("martlet:access:")
            })
        else { return }
        target.setLabel(key, now.label(key))
        let text: String = "keeps its Pod Security level, on which a grant relies"
        guard subject.isState else { return outcome.addRemainder(subject.name, text) }
        outcome.notes.append("\(subject.name) \(text)")
    }
}
