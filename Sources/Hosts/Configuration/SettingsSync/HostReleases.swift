import Basics
import Credentials
import HostFiles
import NodeGate
package import Store
package import Views

/// The release of Martlet that each host runs.
package enum HostReleases {
    /// What an agent adds to its Node.
    package static let annotations: [String: String] = [HostRelease.annotation: MartletVersion.own]

    private static let witnessPrefix: Bytes = Bytes("/martlet/witnesses/".utf8)

    /// Stores the release of a witness, which has no Node. Runs until the task is cancelled.
    package static func report(witness name: String, in store: any Store) async {
        let (key, release) = (witnessPrefix + name.utf8, Bytes(MartletVersion.own.utf8))
        await store.follow(key) { records in
            guard let own = records.first, own.key == key, own.value != release else { return }
            let request = CommitRequest(
                guards: [.modRevision(key: key, equals: own.modRevision)],
                mutations: [.put(key: key, value: release, lease: 0)])
            while !Task.isCancelled, (try? await store.commit(request)) == nil {
                try? await Task.sleep(for: .seconds(5))
            }
        }
    }

    /// The releases of the witnesses, by name.
    static func ofWitnesses(in store: any Store) async throws -> [String: String] {
        var releases: [String: String] = [:]
        for record in try await store.records(under: witnessPrefix) {
            let name = String(decoding: record.key.dropFirst(witnessPrefix.count), as: UTF8.self)
            releases[name] = record.value.readable
        }
        return releases
    }

    /// Each release with the first of its hosts, such as `0.5.0 on s1, s2; 0.6.0 on s3`.
    package static func summary(_ nodes: [CoreV1.Node], witnesses: [String: String]) -> String {
        var hosts: [String: [String]] = [:]
        for (name, release) in witnesses {
            hosts[release.isEmpty ? "unknown" : release, default: []].append(name)
        }
        for node in nodes { hosts[release(of: node), default: []].append(node.metadata.name) }
        guard !hosts.isEmpty else { return "no node reports one" }
        return hosts.sorted { $0.key < $1.key }.map { release, names in
            let more = names.count > 10 ? " and \(names.count - 10) more" : ""
            return "\(release) on \(names.sorted().prefix(10).joined(separator: ", "))\(more)"
        }.joined(separator: "; ")
    }

    /// A line for each host that is too old to run beside this one. A witness has an empty
    /// release until it has started, so that does not count.
    package static func refusals(_ nodes: [CoreV1.Node], witnesses: [String: String]) -> [String] {
        let ofNodes = nodes.map { HostRelease(of: $0)?.refusal(ofHost: $0.metadata.name) }
        let ofWitnesses = witnesses.filter { !$1.isEmpty }.map {
            HostRelease($1).refusal(ofHost: $0)
        }
        return (ofNodes + ofWitnesses).compactMap { $0 }.sorted()
    }

    /// For a node that is not one of Martlet's, what runs it instead.
    package static func release(of node: CoreV1.Node) -> String {
        if let release = HostRelease(of: node) { return release.description }
        let info = node.status.nodeInfo
        if info.containerRuntimeVersion.hasPrefix("simulated:") { return "simulated" }
        return info.kubeletVersion.isEmpty ? "unknown" : "kubelet \(info.kubeletVersion.prefix(32))"
    }
}
