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
    private let installation: Installation

    package init(_ arguments: [String], on installation: Installation = Installation()) {
        var command: any ParsableCommand.Type = Martlet.self
        var rest = arguments[...]
        while let child = command.configuration.subcommands.first(where: {
            $0._commandName == rest.first
        }) {
            (command, rest) = (child, rest.dropFirst())
        }
        self.command = command
        self.installation = installation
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
        if name.isLocal, let operand: String = parsed.otherWords.first { try checkIsName(operand) }
        let typed = FlagSources(
            name, commandLine: inTypedOrder(parsed.givenFlags), workingDirectory: currentDirectory()
        )
        let found = try HostSources(typed, others: parsed.otherWords, on: installation)
        var facts: HostFacts = .ofProcess
        facts.runsJoinedHost = found.runsJoinedHost
        let flags: [GivenFlag] = found.sources.merged().flags
        do {
            facts.restoreTime = try flags.value(of: "to-time").map(MomentArgument.restoreTime)
        } catch {
            throw FlagError("\(error)")
        }
        let host = try HostConfiguration.resolve(found.sources, stored: found.stored, facts: facts)
        try host.checkAgainstMachine()
        if name.isLocal || name == .server && !flags.names.contains("replica") {
            try host.checkPlugins()
        }
        return host
    }

    /// Throws if a word that would name a new cluster looks like the value of the flag before it.
    private func checkIsName(_ operand: String) throws(HostError) {
        if operand == "true" || operand == "false" {
            throw HostError("a switch takes no value; leave out \"\(operand)\"", kind: .usage)
        }
        let before: ArraySlice<String> = words.prefix(upTo: words.lastIndex(of: operand) ?? 0)
        guard let word: String = before.suffix(2).last(where: { $0.hasPrefix("--") }) else {
            return
        }
        let flag: String = GivenFlag(written: word).name
        let fits: Bool =
            ["ingress-class", "forget", "plugin"].contains(flag)
            || flag == "disable" && KubernetesOptions.Component(rawValue: operand) != nil
        guard fits, !NamedCluster.exists(operand) else { return }
        throw HostError(
            "write --\(flag) \(operand) for another value, or --name \(operand) for a new cluster",
            kind: .usage)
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
