import Documents
import Objects

/// The position of a walk through a document. Text is built only for errors.
struct ValuePath {
    enum Step {
        case field(String)
        /// An entry of a map, written `[key]`.
        case key(String)
        case index(Int)
    }

    private var steps: [Step] = []

    var isRoot: Bool { steps.isEmpty }

    mutating func push(_ step: Step) { steps.append(step) }
    mutating func pop() { steps.removeLast() }

    func appending(_ more: Step...) -> ValuePath {
        var copy: ValuePath = self
        copy.steps += more
        return copy
    }

    var text: String {
        var text: String = ""
        for step in steps {
            switch step {
            case .field(let name): text += (text.isEmpty ? "" : ".") + InputLimits.shortened(name)
            case .key(let key): text += "[\(InputLimits.shortened(key))]"
            case .index(let index): text += "[\(index)]"
            }
        }
        return InputLimits.shortened(text)
    }

    /// The `field` of an error's cause.
    var field: String { isRoot ? "<nil>" : text }
}
