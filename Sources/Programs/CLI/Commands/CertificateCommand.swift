import ArgumentParser
import Basics
import Hosts

/// `martlet certificate`
struct CertificateCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "certificate", abstract: "Inspect the certificates of this host.",
        subcommands: [List.self])

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "List the certificates in the data directory, and when they expire.")

        @OptionGroup var place: AnyDirectoryFlags

        func run() async throws {
            try await reportingErrors { print(try Self.text(place.directory)) }
        }

        static func text(_ directory: DataDirectory) throws -> String {
            let now: WallTime = .now()
            let rows: [[String]] = try StoredCertificate.all(in: directory).map { file in
                guard let summary = file.summary else { return [file.name, "-", "invalid"] }
                let seconds: Int64 = summary.expires.seconds - now.seconds
                return [
                    file.name, summary.expires.rfc3339,
                    seconds < 0 ? "expired" : "\(seconds / 86_400)d", summary.issuer,
                    summary.subject,
                ]
            }
            return table([["FILE", "EXPIRES", "LEFT", "ISSUER", "SUBJECT"]] + rows)
        }
    }
}
