package import ArgumentParser

/// The answer to `--help`: the everyday part of a command's help, with examples, on one screen.
///
/// The parser's own help, with every flag, is the answer to `martlet help COMMAND`. The manual
/// pages, the command reference and the shell's completion also come from the parser.
package struct HelpScreen {
    package static let columns: Int = 80
    package static let linesMax: Int = 24

    private typealias Row = (label: String, text: String)

    /// When not all flags fit, these go first, from the end: the current context replaces them.
    private static let connectionFlags: [String] = [
        "namespace", "name", "data-dir", "endpoints", "kubeconfig", "context", "cacert", "cert",
        "key", "user", "token", "as", "as-group",
    ]
    private static let labelColumnsMax: Int = 29

    private let command: any ParsableCommand.Type
    private let path: [String]
    private let guide: CommandGuide

    /// `path` has the words after `martlet` that name the command. Nil for a hidden command.
    package init?(_ command: any ParsableCommand.Type, path: [String]) {
        guard let guide = CommandGuide.all[path.joined(separator: " ")] else { return nil }
        (self.command, self.path, self.guide) = (command, path, guide)
    }

    /// The answer to `martlet help all`.
    package static var allCommands: String {
        let end: String = "For an example and the flags, run `martlet COMMAND --help`."
        let manual: String = "The manual is in share/doc/martlet/html, under /usr or /usr/local."
        return joined(groups(showsAll: true) + [[end, manual]])
    }

    /// If it leaves out a command or a flag, its last line says where to find them.
    package var text: String {
        if path.isEmpty {
            let end: String =
                "For all commands, run `martlet help all`. For the manual, run `man martlet`."
            return Self.joined(opening(usage: ["<subcommand>"]) + Self.groups() + [[end]])
        }
        let children: [any ParsableCommand.Type] = Self.shown(command.configuration.subcommands)
        guard children.isEmpty else {
            let rows: [Row] = children.map { ($0._commandName, $0.configuration.abstract) }
            return Self.joined(opening(usage: ["<subcommand>"]) + [Self.list("SUBCOMMANDS", rows)])
        }
        let arguments: [HelpArgument] = HelpArgument.all(of: command).map(shortened)
        let flags: [String] = arguments.compactMap(\.name)
        if let chosen: [String] = guide.flags { return Self.joined(blocks(arguments, chosen)) }
        var ranked: [String] =
            flags.filter { !Self.connectionFlags.contains($0) }
            + Self.connectionFlags.filter(flags.contains)
        while !ranked.isEmpty, !Self.fits(blocks(arguments, ranked)) { ranked.removeLast() }
        return Self.joined(blocks(arguments, ranked))
    }

    private func shortened(_ argument: HelpArgument) -> HelpArgument {
        guard command is any HostCommand.Type,
            let short = CommandGuide.shortSettings[argument.name ?? ""]
        else { return argument }
        var result: HelpArgument = argument
        (result.value, result.text) = short
        return result
    }

    private func blocks(_ arguments: [HelpArgument], _ chosen: [String]) -> [[String]] {
        let operands: [HelpArgument] = arguments.filter { $0.name == nil }
        let flags: [HelpArgument] = arguments.filter { $0.name != nil }
        let shown: [HelpArgument] = chosen.compactMap { name in flags.first { $0.name == name } }
        let usage: [String] =
            (operands + flags.filter { !$0.isOptional }).map(\.synopsis)
            + (flags.isEmpty ? [] : ["[<options>]"])
        // A command with a usage line of its own explains its operands in its discussion.
        let explained: [HelpArgument] =
            command.configuration.usage == nil ? operands.filter { !$0.text.isEmpty } : []
        let rows: [Row] = (explained + shown).map { ($0.label, $0.text) }
        let end: String = "For all flags, run `martlet help \(path.joined(separator: " "))`."
        let title: String = shown.isEmpty ? "ARGUMENTS" : "OPTIONS"
        return opening(usage: usage) + [Self.list(title, rows)]
            + (shown.count < flags.count ? [[end]] : [])
    }

    /// What the command does, how it is called, and its examples.
    private func opening(usage: [String]) -> [[String]] {
        let configuration: CommandConfiguration = command.configuration
        let name: [String] = ["martlet"] + path
        let paragraphs: [Substring] = configuration.discussion.split(separator: "\n\n")
        // Of the later paragraphs, only an indented table belongs to the everyday part.
        let about: [String] =
            Self.wrap(guide.about ?? String(paragraphs.first ?? ""), after: "")
            + paragraphs.dropFirst().filter { $0.hasPrefix(" ") }
            .flatMap { $0.split(separator: "\n").map(String.init) }
        let examples: [String] = guide.examples.enumerated().map { index, example in
            let words: [String] = name + (example.isEmpty ? [] : [example])
            return (index == 0 ? "EXAMPLE: " : "         ") + words.joined(separator: " ")
        }
        let line: String = configuration.usage ?? (name + usage).joined(separator: " ")
        return [
            Self.wrap(configuration.abstract, after: ""), about,
            Self.wrap(line, after: "USAGE: ") + examples,
        ]
    }

    private static func groups(showsAll: Bool = false) -> [[String]] {
        let isListed: (any ParsableCommand.Type) -> Bool = {
            showsAll || CommandGuide.everyday.contains($0._commandName)
        }
        let width: Int =
            shown(Martlet.configuration.subcommands).filter(isListed)
            .map { $0._commandName.count }.max() ?? 0
        var groups: [CommandGroup] = Martlet.configuration.groupedSubcommands
        if !showsAll {
            let rest: [any ParsableCommand.Type] = groups.dropFirst().flatMap(\.subcommands)
            groups = [
                groups[0], CommandGroup(name: "Inspection, undo and data", subcommands: rest),
            ]
        }
        return groups.map { group in
            let rows: [Row] = shown(group.subcommands).filter(isListed).flatMap {
                command -> [Row] in
                let children: [String] = shown(command.configuration.subcommands)
                    .map { $0._commandName }
                let more: Row = ("", "Subcommands: \(children.joined(separator: ", ")).")
                return [(command._commandName, command.configuration.abstract)]
                    + (showsAll && !children.isEmpty ? [more] : [])
            }
            return list(group.name.uppercased() + " SUBCOMMANDS", rows, width: width)
        }
    }

    private static func shown(_ commands: [any ParsableCommand.Type]) -> [any ParsableCommand.Type]
    {
        commands.filter { $0.configuration.shouldDisplay }
    }

    /// A label that is too wide for its column gets a line of its own.
    private static func list(_ title: String, _ rows: [Row], width given: Int? = nil) -> [String] {
        guard !rows.isEmpty else { return [] }
        let width: Int =
            given ?? rows.map(\.label.count).filter { $0 <= labelColumnsMax }.max()
            ?? labelColumnsMax
        var lines: [String] = [title + ":"]
        for row in rows {
            let isWide: Bool = row.label.count > width
            if isWide || row.text.isEmpty { lines.append("  " + row.label) }
            let label: String = isWide ? "" : row.label
            let padding = String(repeating: " ", count: width + 2 - label.count)
            lines += wrap(row.text, after: "  " + label + padding)
        }
        return lines
    }

    /// The first line starts with `lead`, and the others are indented as far.
    private static func wrap(_ text: String, after lead: String) -> [String] {
        var lines: [String] = []
        for word in text.split(whereSeparator: \.isWhitespace) {
            if let last: String = lines.last, last.count + 1 + word.count <= columns {
                lines[lines.count - 1] += " " + word
            } else {
                let start = lines.isEmpty ? lead : String(repeating: " ", count: lead.count)
                lines.append(start + word)
            }
        }
        return lines
    }

    private static func lines(_ blocks: [[String]]) -> [String] {
        Array(blocks.filter { !$0.isEmpty }.joined(separator: [""]))
    }

    private static func fits(_ blocks: [[String]]) -> Bool { lines(blocks).count <= linesMax }

    private static func joined(_ blocks: [[String]]) -> String {
        lines(blocks).joined(separator: "\n")
    }
}
