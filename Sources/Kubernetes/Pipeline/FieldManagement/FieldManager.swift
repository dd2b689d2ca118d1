public import Basics
public import Documents
public import Objects

/// Records in `metadata.managedFields` which writer owns which fields of an object.
public struct FieldManager: Sendable {
    let kind: ResourceKind
    let name: String
    let subresource: Subresource
    let now: WallTime

    /// Metadata that identifies the object or that the server sets. Nobody owns it.
    private static let systemMetadata: [String] = [
        "f:name", "f:namespace", "f:uid", "f:selfLink", "f:generation", "f:resourceVersion",
        "f:creationTimestamp", "f:deletionTimestamp", "f:deletionGracePeriodSeconds",
        "f:managedFields",
    ]

    public init(kind: ResourceKind, name: String, subresource: Subresource = .none, now: WallTime) {
        self.kind = kind
        self.name = name
        self.subresource = subresource
        self.now = now
    }

    var shape: Shape {
        kind.custom.map { Shape.custom($0.schema) } ?? .record(Schema.message(of: kind))
    }

    /// Gives this manager the fields that a create (`old` is nil), update or patch changes.
    ///
    /// A client may replace the entries, or clear them with `[{}]`. An existing object without
    /// entries stays untracked until its first apply. All entries are read as if they were of this
    /// version; `trackAcrossVersions` converts.
    public func track(_ json: inout JSON, old: JSON?) {
        var managed: ManagedFields = managers(given: json, old: old)
        if old == nil || !managed.entries.isEmpty {
            let change = VersionedDifference(own: difference(from: old, to: json))
            record(change, by: name, in: &managed)
        }
        managed.write(to: &json)
    }

    /// The entries that an update starts from.
    func managers(given json: JSON, old: JSON?) -> ManagedFields {
        let stored: JSON? = ManagedFields.list(in: old)
        var managed = ManagedFields(stored: stored)
        if subresource == .none, let given = ManagedFields.list(in: json), given != stored {
            if given == [[:]] { managed.entries = [] }
            managed = ManagedFields(validating: given) ?? managed
        }
        return managed
    }

    /// Turns a write that changes nothing but the times of its entries into no change.
    public static func keepTimes(_ json: inout JSON, old: JSON) {
        guard json["status"] == old["status"], json["spec"] == old["spec"] else { return }
        let stored: JSON? = ManagedFields.list(in: old)
        var restored: JSON = json
        restored.set(stored, at: "metadata", "managedFields")
        guard restored == old else { return }
        let before = ManagedFields(stored: stored)
        let after = ManagedFields(stored: ManagedFields.list(in: json))
        guard before.entries.count == after.entries.count,
            after.entries.allSatisfy({
                before[$0.owner]?.fields == $0.fields
                    && before[$0.owner]?.apiVersion == $0.apiVersion
            })
        else { return }
        json = old
    }

    func record(_ change: VersionedDifference, by manager: String, in managed: inout ManagedFields)
    {
        let owner = ManagedFields.Owner(
            manager: manager, isApply: false, subresource: subresource.rawValue,
            apiVersion: kind.apiVersion)
        managed.release(change, writer: owner)
        if change.own.changed.isEmpty { return }
        managed[owner] = ManagedFields.Entry(
            owner: owner, apiVersion: kind.apiVersion, time: now.rfc3339,
            fields: change.own.changed.union(managed[owner]?.fields ?? .empty))
    }

    /// `otherShape` is for objects of another version.
    func difference(from old: JSON?, to new: JSON, _ otherShape: Shape? = nil) -> Difference {
        var new: JSON = new
        if old == nil {
            // Nobody owns these, and the schema does not list them.
            new["apiVersion"] = nil
            new["kind"] = nil
        }
        var result = Difference(from: old ?? [:], to: new, otherShape ?? shape)
        result.changed = writable(result.changed)
        result.removed = writable(result.removed)
        return result
    }

    /// Drops the fields that a write to this subresource cannot change.
    func writable(_ fields: FieldSet) -> FieldSet {
        fields.mapChildren(isMember: false) { section, set in
            if section == "f:kind" || section == "f:apiVersion" { return .empty }
            if section != "f:metadata", subresource == .none || subresource.writesStatus {
                return canWrite(section, "") ? set : .empty
            }
            let isMember: Bool = set.isMember && section != "f:metadata" && canWrite(section, "")
            return set.mapChildren(isMember: isMember) { canWrite(section, $0) ? $1 : .empty }
        }
    }

    private func canWrite(_ section: String, _ field: String) -> Bool {
        if section == "f:metadata",
            Self.systemMetadata.contains(where: { $0.hasSameBytes(as: field) })
        {
            return false
        }
        switch subresource {
        case .status where kind.custom != nil: return section == "f:status"
        case .status, .approval: return section == "f:status" || section == "f:metadata"
        case .ephemeralContainers: return section == "f:spec" && field == "f:ephemeralContainers"
        case .resize:
            return section == "f:spec"
                && ["f:containers", "f:initContainers", "f:resources"].contains(field)
        default: return section != "f:status" || !kind.hasSubresource(.status)
        }
    }
}
