/// Accepts `martlet -n shop history …`, the order that kubectl users are used to.
package enum LeadingFlags {
    private static let names: Set<Substring> = [
        "--kubeconfig", "--context", "-n", "--namespace", "--token", "--as", "--as-group", "--name",
        "--data-dir",
    ]

    /// Moves a subcommand in front of the connection flags that precede it.
    package static func reorder(_ arguments: [String]) -> [String] {
        var index: Int = 0
        while index < arguments.count {
            let word: String = arguments[index]
            guard word.hasPrefix("-n") || names.contains(word.prefix { $0 != "=" }) else {
                guard index > 0, Invocation([word]).optionNames.contains("context") else { break }
                return [word] + arguments[..<index] + arguments[(index + 1)...]
            }
            index += names.contains(word[...]) ? 2 : 1
        }
        return arguments
    }
}
