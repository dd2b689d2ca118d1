import Basics
import Host

/// Runs programs of the host. All calls block.
enum HostProgram {
    /// Runs a program to its end, and returns its output. A failure carries its last words.
    @discardableResult
    static func run(_ name: String, _ arguments: [String], input: Bytes = []) throws -> String {
        let result = try Subprocess.runBlocking(try find(name), arguments, input: input)
        guard result.status != 0 else { return result.outputText }
        let last: String = result.errorText.split(separator: "\n")
            .filter { !$0.contains("age: report unexpected") }
            .suffix(3).map { $0.trimmingPrefix("\(name): ") }.joined(separator: "; ")
        throw CommandError(
            "\(name): " + (last.isEmpty ? "exit code \(result.status)" : last.prefix(900)))
    }

    static func find(_ name: String) throws(CommandError) -> String {
        guard let path = Subprocess.find(name) else {
            throw CommandError("the program \(name) is not installed")
        }
        return path
    }
}
