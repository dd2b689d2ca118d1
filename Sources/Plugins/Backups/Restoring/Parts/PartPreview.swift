/// What a restore would do in one namespace.
package struct PartPreview {
    /// The data that one claim gets.
    package struct Volume {
        package let claim: String
        package let node: String
        /// Names the backup that has it.
        package let origin: String
    }

    package let target: PartName
    /// Nil for claims, whose objects go with their data.
    package let originOfObjects: String?
    package let volumes: [Volume]
    /// What will not be as it was asked for.
    package let notes: [String]
    package let warnings: [String]
    package let answer: RestoreAnswer
}
