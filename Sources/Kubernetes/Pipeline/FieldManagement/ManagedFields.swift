import Documents

/// The entries of `metadata.managedFields`.
struct ManagedFields {
    /// Who owns fields. One manager has separate entries for applies, updates and subresources.
    struct Owner: Hashable {
        var manager: String
        var isApply: Bool
        var subresource: String
        /// An updater also has an entry for each version. Empty for an applier.
        private let apiVersion: String

        init(manager: String, isApply: Bool, subresource: String, apiVersion: String) {
            (self.manager, self.isApply, self.subresource) = (manager, isApply, subresource)
            self.apiVersion = isApply ? "" : apiVersion
        }
    }

    struct Entry {
        var owner: Owner
        /// The version whose paths `fields` has.
        var apiVersion: String
        /// RFC 3339; empty if unknown.
        var time: String
        var fields: FieldSet
    }

    /// Older update entries are folded into one for each version, so that the list stays short.
    private static let updatersMax: Int = 10
    /// A longer list from a client is treated as malformed.
    private static let givenEntriesMax: Int = 1000
    private static let foldedManager: String = "ancient-changes"

    var entries: [Entry] = []

    static func list(in object: JSON?) -> JSON? { object?["metadata"]?["managedFields"] }

    init(stored list: JSON?) { entries = list?.elements.map(Self.entry) ?? [] }

    /// Reads a list that a client changed. nil if it is malformed.
    init?(validating list: JSON) {
        guard (1...Self.givenEntriesMax).contains(list.elements.count) else { return nil }
        for json in list.elements {
            var entry: Entry = Self.entry(json)
            guard entry.owner.isApply || json["operation"] == "Update", !entry.apiVersion.isEmpty,
                json["fieldsType"] == "FieldsV1",
                let fields = FieldSet(validating: json["fieldsV1"] ?? [:])
            else { return nil }
            entry.fields = fields.subtracting(.leaf)
            self[entry.owner] = entry
        }
    }

    subscript(owner: Owner) -> Entry? {
        get { entries.first { $0.owner == owner } }
        set {
            entries.removeAll { $0.owner == owner }
            if let newValue { entries.append(newValue) }
        }
    }

    /// Takes the changed and removed fields from their owners. `writer` keeps the changed ones.
    mutating func release(_ differences: VersionedDifference, writer: Owner? = nil) {
        for index in entries.indices {
            let difference: Difference = differences[entries[index].apiVersion]
            entries[index].fields = entries[index].fields.subtracting(difference.removed)
            if entries[index].owner == writer { continue }
            entries[index].fields = entries[index].fields.subtracting(difference.changed)
        }
    }

    mutating func write(to object: inout JSON) {
        entries.removeAll { $0.fields.isEmpty }
        if entries.count > 1 { entries.sort(by: Self.isOrdered) }
        foldOldUpdates()
        let list: JSON? = entries.isEmpty ? nil : .array(entries.map(Self.json))
        object.set(list, at: "metadata", "managedFields")
    }

    private mutating func foldOldUpdates() {
        var excess: Int = entries.count(where: { !$0.owner.isApply }) - Self.updatersMax
        guard excess > 0 else { return }
        var groups: [Owner: [Entry]] = [:]
        for entry in entries where !entry.owner.isApply && excess > 0 {
            let folded = Owner(
                manager: Self.foldedManager, isApply: false, subresource: "",
                apiVersion: entry.apiVersion)
            if entry.owner == folded { continue }
            if groups[folded] == nil, let earlier = self[folded] { groups[folded] = [earlier] }
            if groups[folded] != nil { excess -= 1 }
            groups[folded, default: []].append(entry)
        }
        for (folded, group) in groups {
            guard group.count > 1, var merged: Entry = group.last else { continue }
            merged.owner = folded
            merged.fields = FieldSet.union(group.map(\.fields)[...])
            for entry in group { self[entry.owner] = nil }
            self[folded] = merged
        }
        entries.sort(by: Self.isOrdered)
    }

    private static func isOrdered(_ left: Entry, _ right: Entry) -> Bool {
        if left.owner.isApply != right.owner.isApply { return left.owner.isApply }
        return (left.time, left.owner.manager, left.apiVersion, left.owner.subresource)
            < (right.time, right.owner.manager, right.apiVersion, right.owner.subresource)
    }

    private static func entry(_ json: JSON) -> Entry {
        func text(_ key: String) -> String { json[key]?.stringValue ?? "" }
        let owner = Owner(
            manager: text("manager"), isApply: text("operation") == "Apply",
            subresource: text("subresource"), apiVersion: text("apiVersion"))
        return Entry(
            owner: owner, apiVersion: text("apiVersion"), time: text("time"),
            fields: FieldSet(stored: json["fieldsV1"]))
    }

    private static func json(_ entry: Entry) -> JSON {
        var members: [JSONObject.Member] = []
        members.reserveCapacity(7)
        func add(_ key: String, _ text: String) {
            if !text.isEmpty { members.append(JSONObject.Member(key: key, value: .string(text))) }
        }
        add("manager", entry.owner.manager)
        add("operation", entry.owner.isApply ? "Apply" : "Update")
        add("apiVersion", entry.apiVersion)
        add("time", entry.time)
        add("fieldsType", "FieldsV1")
        members.append(JSONObject.Member(key: "fieldsV1", value: entry.fields.json ?? [:]))
        add("subresource", entry.owner.subresource)
        return .object(JSONObject(uniqueMembers: members))
    }
}
