/// Kubernetes' order of API versions: v2, v1, v2beta1, v1beta2, v1alpha1, then others by name.
enum VersionOrder {
    static func precedes(_ left: String, _ right: String) -> Bool {
        let (first, second): ([Int], [Int]) = (rank(left), rank(right))
        return first == second ? left < right : second.lexicographicallyPrecedes(first)
    }

    private static func rank(_ version: String) -> [Int] {
        let numbers: [Int] = version.split { !$0.isNumber }.compactMap { Int($0) }
        guard let major: Int = numbers.first, let minor: Int = numbers.last else { return [] }
        let forms: [String] = ["v\(major)alpha\(minor)", "v\(major)beta\(minor)", "v\(major)"]
        return forms.firstIndex(of: version).map { [$0, major, minor] } ?? []
    }
}
