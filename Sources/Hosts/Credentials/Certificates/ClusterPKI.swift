package import Basics
import Documents
import Host
package import HostFiles
package import PKI

/// The cluster's authorities and certificates under `DATA-DIR/pki`.
///
/// Authorities stay until they are rotated. Everything they sign is issued anew on each start, and
/// now and then while `martlet up` runs (`CertificateRenewal`): it costs milliseconds, never
/// expires under a user's feet, and brings back a file that was lost.
package struct ClusterPKI {
    package let directory: DataDirectory
    package let store: CertificateAuthority
    package let peer: CertificateAuthority
    package let api: CertificateAuthority

    /// Names that every server on this machine answers to.
    static var serverNames: [String] {
        var names = ["localhost", "127.0.0.1", "::1"]
        let host = hostName()
        if !names.contains(host) { names.append(host) }
        return names
    }

    package init(_ directory: DataDirectory, now: WallTime) throws {
        self.directory = directory
        try Files.ensureDirectory(directory.pkiPath, mode: 0o700)
        store = try Self.authority(directory, file: "ca", name: "martlet-store-ca", now: now)
        peer = try Self.authority(directory, file: "peer-ca", name: "martlet-peer-ca", now: now)
        api = try Self.authority(directory, file: "api-ca", name: "martlet-api-ca", now: now)
    }

    private static func authority(
        _ directory: DataDirectory, file: String, name: String, now: WallTime
    ) throws -> CertificateAuthority {
        let base = directory.pkiPath + "/" + file
        let (hasCertificate, hasKey) = (
            Files.mayExist(base + ".crt"), Files.mayExist(base + ".key")
        )
        if hasCertificate, hasKey {
            let pair = try CertificateFiles.pair(certificate: base + ".crt", key: base + ".key")
            if let reason = CertificatePair.invalidity(pair.certificatePEM, at: now) {
                throw HostError("\(base).crt \(reason)")
            }
            do { return try CertificateAuthority(pair: pair) } catch {
                throw HostError("\(base).crt and .key do not do for an authority: \(error)")
            }
        }
        // A new authority would lock out everybody who trusts the old one.
        guard !hasCertificate, !hasKey else {
            throw HostError(
                "\(base).\(hasKey ? "crt" : "key") is missing, and \(base)."
                    + "\(hasKey ? "key" : "crt") is there: put it back, or remove both for a new"
                    + " authority")
        }
        let made = try CertificateAuthority.create(commonName: name, now: now)
        try write(made.pair, base)
        return made
    }

    /// Issues what these settings need and writes the kubeconfig.
    package func issueAll(for hostFiles: StoredHost, now: WallTime) throws {
        let layout: ClusterLayout = try hostFiles.layout
        // The agent of a joined host renews the node's certificates.
        let joined: HostSettings? = try hostFiles.joined
        var apiNames: [String] = try hostFiles.network.apiServerNames
        if let joined { apiNames += joined.tlsNames + layout.nodes }
        apiNames += joined?.externalAddresses.map(\.description) ?? []
        if let address = joined?.apiAddress { apiNames.append(address.description) }
        for replica in layout.replicas {
            let folder = directory.pkiPath + "/" + replica.name
            try Files.ensureDirectory(folder, mode: 0o700)
            var names = Self.serverNames + ["kubernetes"]
            if !names.contains(replica.host) { names.append(replica.host) }
            for (authority, file) in [(store, "store"), (peer, "peer"), (api, "api")] {
                let request = CertificateRequest(
                    commonName: replica.name, serverNames: file == "api" ? names + apiNames : names,
                    isServer: true, isClient: file == "peer")
                try Self.write(authority.issue(request, now: now), folder + "/" + file)
            }
        }
        let client = CertificateRequest(commonName: "root", isClient: true)
        try Self.write(store.issue(client, now: now), directory.pkiPath + "/client")
        // Further nodes are simulated, and need none.
        for node in layout.nodes.prefix(ClusterShape.agentsMax) where joined == nil {
            let request = CertificateRequest(
                commonName: "system:node:" + node, organizations: ["system:nodes"],
                isClient: true)
            try Self.write(api.issue(request, now: now), directory.pkiPath + "/" + node)
        }
        let servers: [ServerAddress] = joined == nil ? [] : try KnownServers(hostFiles).all
        if !layout.isStoreOnly, joined == nil {
            let network: CertificateRequest = CertificateRequest(
                commonName: "system:network:" + hostName(), organizations: ["system:network"],
                isClient: true)
            try Self.write(
                api.issue(network, now: now), directory.pkiPath + "/" + DataDirectory.networkName)
        }
        if !layout.isStoreOnly {
            try writeKubeconfig(hostFiles, servers, now: now)
        }
    }

    func writeKubeconfig(_ hostFiles: StoredHost, _ servers: [ServerAddress], now: WallTime) throws
    {
        let admin = try api.issue(
            CertificateRequest(
                commonName: "kubernetes-admin", organizations: ["system:masters"],
                isClient: true),
            now: now)
        let text = Kubeconfig(
            layout: try hostFiles.layout, caPEM: try directory.apiTrust(),
            admin: try admin.withSEC1Key(),
            servers: servers, shared: try hostFiles.joined?.sharedServer
        ).text
        try Files.save(directory.kubeconfigPath, text: text, mode: 0o600)
    }

    private static func write(_ pair: CertificatePair, _ base: String) throws(HostError) {
        try FolderLock.replacing(base) { () throws(HostError) in
            try Files.save(base + ".crt", text: pair.certificatePEM + "\n", mode: 0o600)
            try Files.save(base + ".key", text: pair.keyPEM + "\n", mode: 0o600)
        }
    }
}

extension DataDirectory {
    /// Issues the certificates and the kubeconfig for what the settings files hold now.
    package func issueCertificates(now: WallTime = .now()) throws {
        // Reloaded: callers have just written the files, or run long after the start.
        try ClusterPKI(self, now: now).issueAll(for: load(), now: now)
    }

    /// Gives the kubeconfig of a joined server a context for each of these servers.
    package func listInKubeconfig(_ servers: [ServerAddress]) throws {
        // Reloaded: the API's address and the replicas change while the cluster runs.
        try ClusterPKI(self, now: .now()).writeKubeconfig(load(), servers, now: .now())
    }
}

/// The administrator's kubeconfig: one context for each API server.
struct Kubeconfig {
    var layout: ClusterLayout
    var caPEM: String
    var admin: CertificatePair
    /// All servers of a joined cluster, whose layout has only this host.
    var servers: [ServerAddress] = []
    /// The API at the address that moves. Its context is the current one.
    var shared: ServerAddress?

    private var contexts: [(name: String, url: String)] {
        var all: [(name: String, url: String)] = []
        if let shared { all.append(("martlet", "\(shared)")) }
        for replica in layout.activeReplicas {
            all.append(("martlet-\(replica.number)", "https://\(replica.host):\(replica.apiPort)"))
        }
        for server in servers.sorted(by: { $0.name < $1.name }) where !server.name.isEmpty {
            all.append(("server-\(server.name)", "\(server)"))
        }
        return all
    }

    var text: String {
        let current: String = contexts.first?.name ?? ""
        var out = "apiVersion: v1\nkind: Config\ncurrent-context: \(current)\nclusters:\n"
        for (name, url) in contexts {
            out += "- name: \(name)\n  cluster:\n"
            out += "    server: \(url)\n"
            out += "    certificate-authority-data: \(Base64.encode(caPEM.utf8))\n"
        }
        out += "users:\n- name: martlet-admin\n  user:\n"
        out += "    client-certificate-data: \(Base64.encode(admin.certificatePEM.utf8))\n"
        out += "    client-key-data: \(Base64.encode(admin.keyPEM.utf8))\n"
        out += "contexts:\n"
        for (name, _) in contexts {
            out += "- name: \(name)\n  context:\n"
            out += "    cluster: \(name)\n    user: martlet-admin\n"
        }
        return out
    }
}
