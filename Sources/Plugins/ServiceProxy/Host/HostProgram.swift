import Basics
import Host

/// One of the host's network tools.
struct HostProgram: Sendable {
    private let name: String
    private let path: String

    init(_ name: String, package: String) throws(ProxyError) {
        guard let path = Subprocess.find(name) else {
            throw ProxyError("\(name) was not found; install the package \(package)")
        }
        self.name = name
        self.path = path
    }

    /// Returns its standard output.
    @discardableResult
    func run(_ arguments: [String], input: [String] = []) async throws(ProxyError) -> String {
        let text: String = input.map { $0 + "\n" }.joined()
        let result: Subprocess.Result
        do {
            result = try await Subprocess.run(path, arguments, input: Bytes(text.utf8))
        } catch {
            throw ProxyError("cannot run \(name): \(error)")
        }
        guard result.status == 0 else {
            throw ProxyError("\(name) failed: \(result.errorText.prefix(500))")
        }
        return result.outputText
    }
}
