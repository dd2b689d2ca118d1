import Basics
import KernelState
import Kinds

/// The kernel's policy rules of one family. Pods whose rules cannot be written are cut off.
struct PolicyTable {
    private typealias Content = PolicyScript.Content

    /// Why the last `write` could not bring the table up to date.
    private(set) var failure: KernelError?
    /// By namespace, why its policies are not enforced as written.
    private(set) var lapses: [String: PolicyLapse] = [:]

    private let script: PolicyScript
    private let table: NftTable
    private let cutoff: Cutoff
    private let bridgeCutoff: Cutoff
    private var copy: HeldCopy
    /// What the table and its copy are known to hold.
    private var written: Content?
    private var copied: Content?
    /// The namespaces whose rules the kernel has not taken. The table lets their pods do nothing.
    private var refused: [String: (objects: PolicyObjects?, cause: KernelError)] = [:]
    /// Why there is no copy.
    private(set) var exposure: KernelError?

    init(_ script: PolicyScript, cutoffName: String, kernel: KernelReconciler) {
        let family: IPFamily = script.host.family
        self.script = script
        table = NftTable(TableName(family, script.table), kernel: kernel)
        copy = HeldCopy(of: table, kernel: kernel)
        cutoff = Cutoff(family, name: cutoffName, isOnBridges: false, kernel: kernel)
        bridgeCutoff = Cutoff(family, name: cutoffName, isOnBridges: true, kernel: kernel)
    }

    /// Whether the kernel may have outdated rules, which may take a new pod for the previous owner
    /// of its address.
    var isOutdated: Bool { failure != nil && (copy.exists || (try? table.name.exists()) != false) }

    /// Makes the kernel enforce `content`, or removes all rules for nil.
    mutating func write(_ content: PolicyScript.Content?, isPoll: Bool) async {
        let wanted: Content = content ?? Content()
        (failure, lapses) = (nil, [:])
        do {
            if content == nil { try await remove() } else { try await enforce(wanted, isPoll) }
            try copy.removeStrays()
        } catch {
            failure = error
        }
        for (namespace, refusal) in refused {
            lapses[namespace] = PolicyLapse(cause: refusal.cause.description, isCutOff: true)
        }
        let stale: Set<String> =
            failure == nil ? [] : wanted.namespaces(differingFrom: written ?? copied)
        await cut(stale, of: wanted, with: cutoff, because: failure?.description ?? "", isPoll)
        let isBlind: Bool = !script.host.filtersBridges && !script.host.hasForeignPodInterfaces
        await cut(
            isBlind ? Set(wanted.namespaces.keys) : [], of: wanted, with: bridgeCutoff,
            because: "the kernel module br_netfilter is missing", isPoll)
    }

    private mutating func remove() async throws(KernelError) {
        (written, copied, refused) = (nil, nil, [:])
        copy.release()
        try await table.remove()
    }

    private mutating func enforce(_ content: Content, _ isPoll: Bool) async throws(KernelError) {
        for attempt in 0..<5 {
            let isPoll: Bool = isPoll && attempt == 0
            if await !table.isIntact(isPoll: isPoll) { written = nil }
            try await writeNamespaces(content, retries: isPoll)
            do {
                guard try await copy.refresh(isPoll: isPoll) else { continue }
            } catch {
                exposure = error
            }
            if copy.exists { exposure = nil }
            copied = copy.exists ? written : nil
            return
        }
        written = nil
        throw KernelError("another program keeps changing the table \(table.name)")
    }

    /// If the kernel refuses the whole change, the changed namespaces are closed and then written
    /// one by one, so that none loses its traffic to another's rules.
    private mutating func writeNamespaces(_ content: Content, retries: Bool)
        async throws(KernelError)
    {
        refused = refused.filter { content.namespaces[$0.key] != nil }
        do { try await put(content.closing(refused.keys)) } catch {
            if await !table.isIntact() { written = nil }
            let changed: Set<String> = content.namespaces(differingFrom: written)
            try await put(content.closing(changed))
            refused = Dictionary(uniqueKeysWithValues: changed.map { ($0, (nil, error)) })
        }
        for (namespace, refusal) in refused
        where retries || refusal.objects != content.namespaces[namespace] {
            guard let old = written else { return }
            var new: Content = old
            new.namespaces[namespace] = content.namespaces[namespace]
            do {
                try await table.update(script.update(from: old, to: new))
                (written, refused[namespace]) = (new, nil)
            } catch {
                // The text of the same failure varies, and each new one would be published.
                if refusal.objects == content.namespaces[namespace] { continue }
                refused[namespace] = (content.namespaces[namespace], error)
            }
        }
    }

    private mutating func put(_ content: Content) async throws(KernelError) {
        let changes: [String]? = written.map { script.update(from: $0, to: content) }
        if let changes, (try? await table.update(changes)) != nil { return written = content }
        try await table.replace(script.replacement(content))
        written = content
    }

    private mutating func cut(
        _ namespaces: Set<String>, of content: Content, with cutoff: Cutoff, because cause: String,
        _ isPoll: Bool
    ) async {
        var lapse = PolicyLapse(cause: cause, isCutOff: true)
        do {
            try await cutoff.hold(
                targets: content.isolated(.ingress, in: namespaces),
                sources: content.isolated(.egress, in: namespaces), isPoll: isPoll)
        } catch {
            lapse.isCutOff = false
            if namespaces.isEmpty { failure = failure ?? error }
        }
        for namespace in namespaces where lapses[namespace]?.isCutOff != false {
            lapses[namespace] = lapse
        }
    }

    /// Ends the tracked connections of an address, which the rules would accept for its next pod.
    static func forgetConnections(of address: IPAddress) async {
        guard let conntrack = try? NetworkTool("conntrack", package: "conntrack") else { return }
        for side in ["--orig-src", "--reply-src"] {
            // It also fails when there is none.
            _ = try? await conntrack.run(["-D", side, address.description])
        }
    }
}

/// Why a namespace's policies are not enforced as written.
package struct PolicyLapse {
    let cause: String
    /// False if its pods may have traffic that the policies forbid.
    var isCutOff: Bool

    package init(cause: String, isCutOff: Bool) {
        (self.cause, self.isCutOff) = (cause, isCutOff)
    }
}
