import ArgumentParser
import Basics

/// `martlet version`
struct VersionCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "version", abstract: "Print the version of this program.")

    func run() { print(MartletVersion.text) }
}
