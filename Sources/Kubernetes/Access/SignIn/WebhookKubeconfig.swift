import Basics
import Documents
import Kubeconfigs

/// The cluster and user that a webhook's kubeconfig chooses. It needs no context if it has only
/// one of each. A field that a webhook cannot honour is an error.
struct WebhookKubeconfig {
    typealias Chosen = (entry: KubeconfigEntry, place: Setting)

    private static let trustFields: [String] = [
        "certificate-authority", "certificate-authority-data", "tls-server-name",
    ]
    private static let certificateFields: [String] = [
        "client-certificate", "client-certificate-data", "client-key", "client-key-data",
    ]

    let cluster: Chosen
    let user: Chosen

    init(_ path: String) throws {
        let root = try Setting(parsing: Setting.read(path))
        let file = KubeconfigFile(root.json ?? [:], path: path)
        func choose(_ section: KubeconfigFile.Section, by reference: Setting) throws -> Chosen {
            let (kind, name) = (section.rawValue, try reference.text())
            let (all, places) = (file.entries(section), try root[kind + "s"].list())
            if name.isEmpty, all.count != 1 { return (KubeconfigEntry(), Setting(nil, path: kind)) }
            guard let index = all.firstIndex(where: { name.isEmpty || $0.name == name }) else {
                throw root[kind + "s"].fault("has no entry \"\(name)\"")
            }
            var chosen: Chosen = (all[index].entry, places[index][kind])
            chosen.entry.errorPrefix = chosen.place.path + "."
            return chosen
        }
        let context = try choose(.context, by: root["current-context"]).place
        cluster = try choose(.cluster, by: context["cluster"])
        user = try choose(.user, by: context["user"])
        try cluster.place.allow(
            Self.trustFields + [
                "server", "insecure-skip-tls-verify", "extensions", "disable-compression",
            ])
        try user.place.allow(Self.certificateFields + ["token", "tokenFile", "extensions"])
        for key in ["token", "tokenFile"] { _ = try user.place[key].text() }
    }

    /// Throws if one has a wrong type, which an entry would read as absent.
    func checkTLSFields() throws {
        for key in Self.trustFields { _ = try cluster.place[key].text() }
        for key in Self.certificateFields { _ = try user.place[key].text() }
        _ = try cluster.place["insecure-skip-tls-verify"].flag()
    }
}
