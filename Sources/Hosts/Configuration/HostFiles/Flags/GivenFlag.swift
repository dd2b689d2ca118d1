/// One flag as a user has stated it, on a command line or in a file.
package struct GivenFlag: Codable, Sendable, Hashable {
    /// Without dashes.
    package var name: String
    /// Nil for a switch.
    package var value: String?

    package init(name: String, value: String? = nil) { (self.name, self.value) = (name, value) }

    /// Reads `--NAME` or `--NAME=VALUE`.
    package init(written text: String) {
        let body: Substring = text.dropFirst(2)
        name = String(body.prefix { $0 != "=" })
        value = body.contains("=") ? String(body.dropFirst(name.count + 1)) : nil
    }
}

extension GivenFlag: CustomStringConvertible, ExpressibleByStringLiteral {
    package init(stringLiteral text: String) { self.init(written: text) }

    package var description: String { "--" + name + (value.map { "=" + $0 } ?? "") }
}

extension [GivenFlag] {
    package var names: Set<String> { Set(map(\.name)) }

    /// The last value of an option, which is the one that holds.
    package func value(of name: String) -> String? { last { $0.name == name }?.value }

    /// All values of a repeatable option.
    package func values(of name: String) -> [String] {
        filter { $0.name == name }.compactMap(\.value)
    }
}
