import ArgumentParser
import Documents

/// A flag or an operand, as the parser describes it.
struct HelpArgument {
    /// The long name without its dashes. Nil for an operand.
    let name: String?
    /// As typed, such as `-n` and `--namespace`.
    private(set) var spellings: [String]
    let isOptional: Bool
    /// Empty for a flag that takes none.
    var value: String
    var text: String
    private let isRepeating: Bool
    private let followsTerminator: Bool

    private init(_ json: JSON) {
        let names: [JSON] = json["names"]?.elements ?? []
        let long: [String] = names.filter { $0["kind"] == "long" }
            .compactMap { $0["name"]?.stringValue }
        let short: [String] = names.filter { $0["kind"] != "long" }
            .compactMap { $0["name"]?.stringValue }
        name = long.first ?? short.first
        spellings = short.map { "-" + $0 } + long.prefix(1).map { "--" + $0 }
        isOptional = json["isOptional"] == true
        isRepeating = json["isRepeating"] == true
        followsTerminator = json["parsingStrategy"] == "postTerminator"
        value = json["kind"] == "flag" ? "" : json["valueName"]?.stringValue ?? ""
        var sentences: [String] = [json["abstract"]?.stringValue ?? ""]
        let values: [String] = (json["allValues"]?.elements ?? []).compactMap(\.stringValue)
        if !value.isEmpty, !values.isEmpty {
            sentences.append("(values: \(values.joined(separator: ", ")))")
        }
        if let usual: String = json["defaultValue"]?.stringValue {
            sentences.append("(default: \(usual))")
        }
        text = sentences.joined(separator: " ")
    }

    /// The parser's descriptions of all arguments of a command. They take some milliseconds.
    static func described(by command: any ParsableCommand.Type) -> [JSON] {
        (try? JSON.parse(command._dumpHelp()))?.path("command", "arguments")?.elements ?? []
    }

    /// Those that the full help shows, except `--help`. `--no-NAME` is a spelling of `--NAME`.
    static func all(of command: any ParsableCommand.Type) -> [HelpArgument] {
        var found: [HelpArgument] = []
        for json in described(by: command) where json["shouldDisplay"] == true {
            let argument = HelpArgument(json)
            if let last: String = found.last?.name, argument.name == "no-" + last {
                found[found.count - 1].spellings += argument.spellings
            } else if argument.name != "help" {
                found.append(argument)
            }
        }
        return found
    }

    /// Such as `-n, --namespace <namespace>` or `<file>`.
    var label: String {
        let names: String = spellings.joined(separator: ", ")
        guard !value.isEmpty else { return names }
        return name == nil ? "<\(value)>" : "\(names) <\(value)>"
    }

    /// As it stands in a usage line.
    var synopsis: String {
        guard name == nil else { return "\(spellings.last ?? "") <\(value)>" }
        let operand: String = (followsTerminator ? "-- " : "") + label + (isRepeating ? " ..." : "")
        return isOptional ? "[\(operand)]" : operand
    }
}
