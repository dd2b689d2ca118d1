import Basics
import Host
import PluginParameters

/// One of the host's network tools.
package struct NetworkTool: Sendable {
    /// Makes iptables give up, naming the cause, if another program keeps the xtables lock.
    package static let lockWait: [String] = ["-w", "5"]

    private let name: String
    private let path: String

    package init(_ name: String, package: String) throws(KernelError) {
        guard let path = HostProgram.find(name) else {
            throw KernelError("\(name) was not found; install the package \(package)")
        }
        self.name = name
        self.path = path
    }

    /// Returns its standard output. The deadline grows by a second with each 100 lines of input.
    @discardableResult
    package func run(_ arguments: [String], input: [String] = []) async throws(KernelError)
        -> String
    {
        let text: String = input.map { $0 + "\n" }.joined()
        let result: HostProgram.Result
        do {
            result = try await HostProgram.run(
                path, arguments, input: Bytes(text.utf8),
                within: HostProgram.shortDeadline + .seconds(input.count / 100))
        } catch {
            throw KernelError("\(error)")
        }
        // In a user namespace, nft cannot enlarge its socket's buffer to hold a transaction.
        if OwnNamespaces.current != nil, result.errorText.contains("Message too long") {
            throw KernelError(
                "the rules are too many for this host's socket buffers; run `sudo sysctl -w"
                    + " net.core.wmem_default=8388608 net.core.wmem_max=8388608`")
        }
        guard result.status == 0 else {
            throw KernelError("\(name) failed: \(result.errorText.prefix(500))")
        }
        return result.outputText
    }
}
