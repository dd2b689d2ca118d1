import Catalogue

/// What a restore would do in one namespace.
package struct PartPreview {
    /// The data that one claim gets.
    struct Volume {
        let claim: String
        let node: String
        let choice: RestorePlan.Choice
    }

    package let target: PartName
    /// Nil for claims, whose objects go with their data.
    let originOfObjects: String?
    let volumes: [Volume]
    /// What will not be as it was asked for.
    let notes: [String]
    let warnings: [String]
    package let answer: RestoreAnswer

    /// What comes from where, with the notes and warnings.
    package var lines: [String] {
        var all: [String] = originOfObjects.map { ["\(target) gets its objects from \($0)"] } ?? []
        all += volumes.map {
            "claim \(target.namespace)/\($0.claim) gets its data on \($0.node) from"
                + " \($0.choice.origin)"
        }
        all += notes.map { "note: \($0)" }
        return all + warnings.map { "warning: \($0)" }
    }
}
