import Basics
import Kinds

/// The kernel's policy table, and what it is known to hold.
struct PolicyTable {
    private enum State: Equatable {
        case unknown, absent
        case holding(PolicyScript.Content)
    }

    private let script: PolicyScript
    private var state: State = .unknown

    init(_ script: PolicyScript) { self.script = script }

    /// Makes the table hold `content`, or removes it for nil. With `verifying`, it also notices
    /// that another program has removed the rules.
    mutating func write(_ content: PolicyScript.Content?, verifying: Bool) async throws(ProxyError)
    {
        let before: State = state
        guard let content else {
            if before != .absent, let nft = try? Self.nft() {
                try await nft.run(["-f", "-"], input: script.removal)
            }
            return state = .absent
        }
        state = .unknown
        let nft: NetworkTool = try Self.nft()
        var isCurrent: Bool = false
        if case .holding(let old) = before {
            let lines: [String] = script.update(from: old, to: content)
            isCurrent = lines.isEmpty
            if !isCurrent { isCurrent = (try? await nft.run(["-f", "-"], input: lines)) != nil }
            if isCurrent, verifying { isCurrent = await hasRules() }
        }
        if !isCurrent { try await nft.run(["-f", "-"], input: script.replacement(content)) }
        state = .holding(content)
    }

    func hasRules() async -> Bool {
        let command: [String] = ["list", "chain", script.host.family.nft, script.table, "input"]
        let listing: String? = try? await Self.nft().run(command)
        return listing?.split(whereSeparator: \.isWhitespace).contains("vmap") == true
    }

    /// Ends the tracked connections of an address, which the rules would accept for its next pod.
    static func forgetConnections(of address: IPAddress) async {
        guard let conntrack = try? NetworkTool("conntrack", package: "conntrack") else { return }
        for side in ["--orig-src", "--reply-src"] {
            // It also fails when there is none.
            _ = try? await conntrack.run(["-D", side, address.description])
        }
    }

    private static func nft() throws(ProxyError) -> NetworkTool {
        try NetworkTool("nft", package: "nftables")
    }
}
