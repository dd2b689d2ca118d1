public import Store

/// How a member that was just added is started on its host.
public enum StartingLine {
    public static func text(for name: String, among members: [Member]) -> String? {
        let named = members.compactMap { member in
            member.peerURLs.first.map { (name: member.knownName, url: $0) }
        }
        guard let own = named.first(where: { $0.name == name }) else { return nil }
        let cluster = named.map { "\($0.name)=\($0.url)" }.joined(separator: ",")
        return """
            run it on its host, with --listen-client-urls, --advertise-client-urls and certificates:
              martlet server --name \(name) --listen-peer-urls \(own.url) \
            --initial-advertise-peer-urls \(own.url) --initial-cluster \(cluster) \
            --initial-cluster-state existing
            """
    }
}
