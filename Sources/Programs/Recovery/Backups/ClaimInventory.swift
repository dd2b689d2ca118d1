import Basics
package import Documents
import Keyspace
import Kinds
import Objects
import Store

/// The claims in one state of the store, and where their data is.
package struct ClaimInventory {
    struct Item {
        enum Place {
            case local(LocalVolume)
            /// With the reason why a backup does not copy it.
            case elsewhere(String)
        }

        /// `claim NAMESPACE/NAME`, or `volume NAME` for one that is retained without a claim.
        let subject: String
        let place: Place
    }

    let items: [Item]
    /// Those with any local volume.
    let nodes: Set<String>

    package init(claims: [JSON], volumes: [JSON]) {
        func name(_ json: JSON, _ field: String = "name") -> String {
            json.path("metadata", field)?.stringValue ?? ""
        }
        let byName = Dictionary(volumes.map { (name($0), $0) }) { first, _ in first }
        var bound: Set<String> = []
        var items: [Item] = claims.map { claim in
            let subject: String = "claim \(name(claim, "namespace"))/\(name(claim))"
            let wanted: String = claim.path("spec", "volumeName")?.stringValue ?? ""
            guard let volume: JSON = byName[wanted] else {
                return Item(subject: subject, place: .elsewhere("it is bound to no volume"))
            }
            bound.insert(wanted)
            let other: Item.Place = .elsewhere("only the volumes of local-path are copied")
            return Item(subject: subject, place: LocalVolume(volume).map { .local($0) } ?? other)
        }
        let local: [LocalVolume] = volumes.compactMap { LocalVolume($0) }
        items += local.filter { $0.isRetained && !bound.contains($0.name) }
            .map { Item(subject: "volume \($0.name)", place: .local($0)) }
        self.items = items.sorted { $0.subject < $1.subject }
        nodes = Set(local.map(\.node))
    }

    /// - Parameter values: gives the stored values under a prefix.
    init(reading values: (KeyRange) throws -> [Bytes]) throws {
        // In a store without Kubernetes, these keys may hold anything.
        func objects(_ kind: ResourceKind) throws -> [JSON] {
            try values(kind.prefix()).compactMap { try? StoredValue($0).decode() }
        }
        self.init(
            claims: try objects(.persistentVolumeClaim), volumes: try objects(.persistentVolume))
    }

    /// As of a snapshot file's revision. Checks every byte of the file.
    init(snapshot: String) throws {
        let ranges: [KeyRange] =
            [ResourceKind.persistentVolumeClaim.prefix(), ResourceKind.persistentVolume.prefix()]
        var latest: [Bytes: Bytes] = [:]
        let history = try SnapshotHistory(snapshot)
        while let item = try history.next() {
            guard case .change(let change) = item else { continue }
            let key: Bytes = change.keyValue.key
            guard ranges.contains(where: { $0.contains(key) }) else { continue }
            latest[key] = change.isDelete ? nil : change.keyValue.value
        }
        try self.init { range in latest.filter { range.contains($0.key) }.map(\.value) }
    }
}
