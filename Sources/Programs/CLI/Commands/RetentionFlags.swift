import ArgumentParser
import Server

struct RetentionFlags: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            """
            How long overwritten and deleted objects are kept, such as 90m or 7d; 0 keeps all. \
            (default: 24h, or 0 with --store-only)
            """, valueName: "duration"))
    var historyRetention: String?

    var seconds: UInt64? {
        guard let text: String = historyRetention else { return nil }
        if ["0", "0s", "0m", "0h", "0d"].contains(text) { return 0 }
        return SnapshotOptions.seconds(text) ?? AutoCompaction.seconds(text)
    }

    var arguments: [String] { historyRetention.map { ["--history-retention=\($0)"] } ?? [] }

    func validate() throws {
        guard let text: String = historyRetention, seconds == nil else { return }
        throw ValidationError(
            "--history-retention: \"\(text)\" is not 0 or a duration such as 90m, 24h or 7d")
    }

    func validate(with external: ExternalStoreOptions) throws {
        guard historyRetention != nil, external.store != nil else { return }
        throw ValidationError(
            "--history-retention applies to Martlet's own store; with --store-endpoints, use "
                + "--store-compaction-interval")
    }
}
