package import ArgumentParser

/// `martlet dump`
package struct DumpCommand: ParsableCommand {
    package static let configuration = CommandConfiguration(
        commandName: "dump",
        abstract: "Inspect and verify a data directory, snapshot, backup or archive.",
        usage: "martlet dump PATH ACTION [OPERANDS] [OPTIONS]",
        discussion: """
            PATH is a data directory or one of its replicas, live or stopped, a keyspace file, a \
            snapshot, a backup, a log archive, a folder of snapshots and archives, or a snapshot \
            or data directory of etcd. Its data is never modified. If it is damaged, the intact \
            data is shown, and the exit code is 1.

              stat             sizes, revisions, log; keys and dead space by prefix
              keys [PREFIX]    keys and bytes by prefix; with PREFIX or --deleted the keys
              get KEY          one key, now or at --revision
              history KEY      every retained change of a key, with its value
              objects [TYPE]   Kubernetes objects; also TYPE,TYPE and TYPE/NAME
              diff REV1 REV2   keys added, changed and removed between two revisions
              compare OTHER    what differs in another PATH; exit code 3 if anything does
              log              the Raft log: index, term, time, effect and values
              leases           leases with their keys
              members          members and alarms
              users            the store's users and roles
              pages            the pages of the database file, by table
              hash             a hash of the state at --revision
              export [PREFIX]  a JSON document per key, with etcd's field names
              verify           checksums and a trial start; exit 1: damage, 2: unreadable
              repair NEW-DIR   salvage data into a new folder, with --yes; exit 3: partial
            """)

    @OptionGroup var options: DumpOptions

    package init() {}

    package func run() throws { throw ExitCode(options.run(to: Output(isJSON: options.json))) }

    /// As `run`, but `sink` takes the place of standard output. Returns the exit code.
    package func run(sink: @escaping ([UInt8]) -> Void) -> Int32 {
        options.run(to: Output(isJSON: options.json, sink: sink))
    }
}

/// The same command as a program of its own.
package struct MartletDump: ParsableCommand {
    package static let configuration = CommandConfiguration(
        commandName: "martlet-dump", abstract: DumpCommand.configuration.abstract,
        usage: "martlet-dump PATH ACTION [OPERANDS] [OPTIONS]",
        discussion: DumpCommand.configuration.discussion)

    /// Errors that the parser prints begin like Martlet's own.
    package static let _errorPrefix: String = "error: "

    @OptionGroup var command: DumpCommand

    package init() {}

    package func run() throws { try command.run() }
}
