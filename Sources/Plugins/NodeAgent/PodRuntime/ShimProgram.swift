import Basics
import Host

/// Finds `martlet-shim`: inside the packaged program, or beside an ordinary build. Blocking.
package enum ShimProgram {
    private static let name: String = "martlet-shim"

    package static var isPresent: Bool {
        BuiltInFiles.contains(name) || (try? Files.exists(beside())) == true
    }

    /// A path that this process's children can execute.
    package static func path() throws -> String { try BuiltInFiles.executable(name) ?? beside() }

    static func read() throws -> Bytes { try BuiltInFiles.read(name) ?? Files.read(beside()) }

    private static func beside() throws -> String {
        Files.folder(of: try executablePath()) + "/" + name
    }
}
