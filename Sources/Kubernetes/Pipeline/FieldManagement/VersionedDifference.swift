/// One write as the managers of each API version see it.
struct VersionedDifference {
    /// In the writer's version. It also stands for every version that `others` lacks.
    let own: Difference
    var others: [String: Difference] = [:]

    subscript(apiVersion: String) -> Difference { others[apiVersion] ?? own }
}
