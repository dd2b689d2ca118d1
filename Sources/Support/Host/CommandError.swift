/// One clear line for the person at the terminal, and the exit code that goes with it.
package struct CommandError: Error, CustomStringConvertible {
    package var message: String
    package var exitCode: Int32
    /// The data directory, if the error is that it holds no cluster.
    package var directoryWithoutCluster: String?

    package init(_ message: String, exitCode: Int32 = 1) {
        self.message = message
        self.exitCode = exitCode
    }

    package var description: String { message }
}
