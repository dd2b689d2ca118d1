import Basics
import Documents
import Host
import HostFiles
import ResticRepair

/// The repository that a server keeps in its backup folder while the cluster has none for all
/// servers. Its random password lies beside it. All calls block.
package struct OwnRepository: Sendable {
    package let location: String
    package var passwordPath: String { location + ".password" }

    package init(in folder: String) { location = folder + "/repository" }

    /// Whether it has been created.
    package var exists: Bool { Files.mayExist(location + "/config") }

    package func restic(workFolder: String? = nil) throws -> Restic {
        Restic(
            location, password: try BackupSettings.password(inFile: passwordPath),
            workFolder: workFolder)
    }

    /// Makes the password if there is neither one nor a repository that needs the lost one.
    func providePassword() throws {
        guard try !Files.isPresent(passwordPath) else { return }
        guard !exists else {
            throw HostError(
                "\(passwordPath) is missing; put it back, or move \(location) away to begin anew")
        }
        try save(password: Base64.encode((0..<33).map { _ in .random(in: .min ... .max) }))
    }

    private func save(password: String) throws {
        try Files.makeDirectories(Files.folder(of: location))
        try Files.save(passwordPath, text: password + "\n", mode: 0o600)
        try Files.syncFolder(of: passwordPath)
    }

    /// Gives a new repository its password file, and a key file that costs no time to open.
    func finishCreation(by restic: Restic) throws {
        // The backup folder may have been removed since restic got the password.
        if try !Files.isPresent(passwordPath) { try save(password: restic.password) }
        let folder: String = location + "/keys"
        let password: String = try BackupSettings.password(inFile: passwordPath)
        let old: [String] = try Files.entries(folder)
        let new = try MasterKey(printed: try restic.ask(["cat", "--no-lock", "masterkey"]).output)
            .keyFile(forRandomPassword: password)
        try Files.save("\(folder)/\(new.name)", new.bytes, mode: 0o400)
        try Files.syncFolder(of: "\(folder)/\(new.name)")
        for name in old { Files.remove("\(folder)/\(name)") }
    }
}
