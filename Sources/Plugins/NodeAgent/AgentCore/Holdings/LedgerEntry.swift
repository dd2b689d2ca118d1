package import Documents

/// A record of something that a pod holds of a driver, as it is saved on the node's disk.
package protocol LedgerEntry: Sendable {
    init(_ json: JSON)
    var json: JSON { get }
}

extension JSON {
    /// A string member, or the empty string.
    package func string(_ key: String) -> String { self[key]?.stringValue ?? "" }

    /// A member that is a list of strings.
    package func stringList(_ key: String) -> [String] {
        self[key]?.elements.compactMap(\.stringValue) ?? []
    }

    package init(strings: [String]) { self = .array(strings.map(JSON.string)) }
}
