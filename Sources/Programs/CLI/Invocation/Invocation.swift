import ArgumentParser
package import Configuration
import Host
import HostFiles

/// A command line, and for a command that runs a host, the way from it to resolved settings.
package struct Invocation {
    let command: any ParsableCommand.Type
    /// The words that name the command, and those after them.
    let path: [String]
    let words: [String]
    private let bare: BareCommand

    package init(_ arguments: [String], bare: BareCommand = BareCommand()) {
        var command: any ParsableCommand.Type = Martlet.self
        var rest = arguments.dropLast(arguments.last == HostSpecification.marker ? 1 : 0)
        while let child = command.configuration.subcommands.first(where: {
            $0._commandName == rest.first
        }) {
            (command, rest) = (child, rest.dropFirst())
        }
        self.command = command
        self.bare = bare
        path = Array(arguments[..<rest.startIndex])
        // `start` also takes its flags behind a terminator.
        words = rest.filter { $0 != "--" || command != StartCommand.self }
    }

    /// One line for each option that was given two values. None shows a value: it may be a secret.
    /// `help` for a command that does not exist gets one too.
    package var warnings: [String] {
        if let unknown: String = unknownHelpTopic { return ["warning: \(unknown)"] }
        return RepeatedOptions.names(
            in: words, of: command.configuration.defaultSubcommand ?? command
        )
        .map { "warning: --\($0) takes one value; the last one holds" }
    }

    func parse() throws -> any ParsableCommand { try Martlet.parseAsRoot(path + words) }

    /// The settings that the command would run with. Nil if it runs no host.
    package func configuration() throws -> HostConfiguration? {
        try (parse() as? any HostCommand).map(configuration(of:))
    }

    /// Reads the other sources of settings, and resolves them all. Throws a `FlagError` for a
    /// mistake in the flags, and another error for a source that cannot be read.
    func configuration(of parsed: any HostCommand) throws -> HostConfiguration {
        let name: HostCommandName = type(of: parsed).name
        var asked = FlagSources(
            name, commandLine: inTypedOrder(parsed.givenFlags), workingDirectory: currentDirectory()
        )
        var facts: HostFacts = .ofProcess
        let stored: StoredHost
        if name == .start {
            let start = try StartSources(asked, operand: parsed.otherWords.first, among: words)
            (asked, stored, facts.environment) = (start.sources, start.stored, .ofProcess)
        } else {
            try bare.complete(&asked, others: parsed.otherWords)
            if let path: String = asked.configPath {
                asked.config = try ConfigFile.read(path, among: asked)
            }
            let place = bare.place(of: asked, others: parsed.otherWords)
            if name == .up {
                let given: String? = asked.commandLine.value(of: "name")
                let (directory, named) = try FoundCluster.toStart(
                    name: given, dataDir: asked.merged().flags.value(of: "data-dir"))
                if given == nil, let named {
                    asked.commandLine.append(GivenFlag(name: "name", value: named.name))
                }
                stored = directory.load()
            } else {
                if place.isWholeHost { CommandWriter.point(at: place.directory) }
                stored = place.directory.load()
            }
            facts.runsJoinedHost = place.isWholeHost
        }
        let flags: [GivenFlag] = asked.merged().flags
        guard flags.value(of: "name") == asked.commandLine.value(of: "name") else {
            throw CommandError("give --name on the command line, and not in a file")
        }
        do {
            facts.restoreTime = try flags.value(of: "to-time").map(MomentArgument.restoreTime)
        } catch {
            throw FlagError("\(error)")
        }
        let host = try HostConfiguration.resolve(asked, stored: stored, facts: facts)
        try host.checkAgainstMachine()
        if name.isLocal || name == .server && !flags.names.contains("replica") {
            try host.checkPlugins()
        }
        return host
    }

    /// The parser gives the flags in the order of the help, but they are remembered as typed.
    private func inTypedOrder(_ flags: [GivenFlag]) -> [GivenFlag] {
        let names: [String] = words.filter { $0.hasPrefix("--") }.map {
            GivenFlag(written: $0).name
        }
        return flags.sorted {
            names.firstIndex(of: $0.name) ?? 0 < names.firstIndex(of: $1.name) ?? 0
        }
    }
}

extension HostFacts {
    fileprivate static var ofProcess: HostFacts {
        var facts = HostFacts()
        facts.isInContainerImage = ContainerImage.isInside
        facts.token = ServerCommand.environment()["MARTLET_TOKEN"]
        facts.environment = .ofProcess
        return facts
    }
}

extension RememberedEnvironment {
    static var ofProcess: RememberedEnvironment { .current(workingDirectory: currentDirectory()) }
}
