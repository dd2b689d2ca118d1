import Objects

/// One claim, or one namespace with its claims.
package struct PartName: Sendable, Hashable, CustomStringConvertible {
    package let namespace: String
    package let claim: String?

    /// Nil unless the text is a valid `NAMESPACE` or `NAMESPACE/CLAIM`.
    package init?(_ text: String) {
        let parts: [String] = text.split(separator: "/", omittingEmptySubsequences: false)
            .map(String.init)
        guard (1...2).contains(parts.count), NameRules.dnsLabel(parts[0]).isEmpty,
            parts.dropFirst().allSatisfy({ NameRules.dnsSubdomain($0).isEmpty })
        else { return nil }
        (namespace, claim) = (parts[0], parts.dropFirst().first)
    }

    var text: String { namespace + (claim.map { "/" + $0 } ?? "") }
    package var description: String { (claim == nil ? "namespace " : "claim ") + text }
}
