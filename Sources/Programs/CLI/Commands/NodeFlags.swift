import ArgumentParser
import Resources

/// The flags of the node agents.
struct NodeFlags: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "A node setting, named as the kubelet's flag, such as max-pods=200. Repeatable.",
            valueName: "name=value"))
    var kubeletArg: [String] = []

    func validate() throws {
        do {
            _ = try NodeSettings(arguments: kubeletArg)
        } catch {
            throw ValidationError("--kubelet-arg \(error)")
        }
    }

    var arguments: [String] { kubeletArg.map { "--kubelet-arg=\($0)" } }
}
