import Basics
import Host
import Supervisor

/// Encrypts and decrypts files with the program `age`. All calls block.
enum BackupEncryption {
    static func isEncrypted(beginning: Bytes) -> Bool {
        beginning.starts(with: "age-encryption.org/".utf8)
    }

    static func encrypt(_ file: String, for recipients: [String], to target: String) throws {
        let keys: [String] = recipients.map { "--recipient=\($0)" }
        try HostProgram.run("age", keys + ["--output=\(target)", "--", file])
    }

    static func decrypt(_ file: String, identity: String, to target: String) throws {
        do {
            try HostProgram.run(
                "age", ["--decrypt", "--identity=-", "--output=\(target)", "--", file],
                input: try Files.loadUTF8(identity))
        } catch {
            throw CommandError("cannot decrypt the backup with \(identity): \(error)")
        }
    }

    static func check(recipients: [String]) throws {
        // The message of `age` would repeat the secret.
        guard !recipients.contains(where: { $0.uppercased().contains("AGE-SECRET-KEY") }) else {
            throw CommandError("--backup-recipient is the public key, not the secret one")
        }
        do {
            try HostProgram.run("age", recipients.map { "--recipient=\($0)" })
        } catch {
            throw CommandError("--backup-recipient: \(error)")
        }
    }
}
