import Basics
import Documents

/// The parts of `metadata` that the system owns.
enum Metadata {
    static func prepareCreate(
        _ kind: ResourceKind, _ json: inout JSON, namespace: String, now: WallTime, uid: String,
        nameSuffix: String
    ) throws(APIError) {
        setTypeMeta(kind, &json)
        let given: [JSONObject.Member] = json["metadata"]?.objectValue?.members ?? []
        var members: [JSONObject.Member] = []
        // Room for what is set here, and for managed fields.
        members.reserveCapacity(given.count + 6)
        members += given
        var metadata: JSON = .object(JSONObject(uniqueMembers: consume members))
        try checkNamespace(kind, &metadata, namespace: namespace)
        let generateName = metadata["generateName"]?.stringValue ?? ""
        if (metadata["name"]?.stringValue ?? "").isEmpty, !generateName.isEmpty {
            metadata["name"] = .string(Names.generated(generateName, suffix: nameSuffix))
        }
        metadata["uid"] = .string(uid)
        metadata["creationTimestamp"] = .string(now.rfc3339)
        for key in [
            "resourceVersion", "deletionTimestamp", "deletionGracePeriodSeconds", "selfLink",
        ] { metadata[key] = nil }
        metadata["generation"] = kind.hasGeneration ? 1 : nil
        dropRepeatedOwners(&metadata)
        json["metadata"] = metadata
    }

    static func prepareUpdate(
        _ kind: ResourceKind, _ json: inout JSON, old: Object
    ) throws(APIError) {
        setTypeMeta(kind, &json)
        var metadata = json["metadata"] ?? .null
        if metadata.objectValue == nil { metadata = .object(JSONObject()) }
        try checkNamespace(kind, &metadata, namespace: old.namespace)
        let name = metadata["name"]?.stringValue ?? ""
        guard name == old.name else {
            throw .badRequest(
                "the name of the object (\(name)) does not match the name on the URL (\(old.name))")
        }
        if let uid = metadata["uid"]?.stringValue, !uid.isEmpty, uid != old.uid {
            throw .conflict(
                kind, old.name,
                "Precondition failed: UID in precondition: \(uid), UID in object meta: \(old.uid)")
        }
        let stored: JSON = old.metadata
        // What clients send for these is ignored, as upstream does.
        for key in [
            "uid", "creationTimestamp", "deletionTimestamp", "deletionGracePeriodSeconds",
            "generation",
        ] { metadata[key] = stored[key] }
        for key in ["resourceVersion", "selfLink"] { metadata[key] = nil }
        dropRepeatedOwners(&metadata)
        json["metadata"] = metadata
    }

    private static func dropRepeatedOwners(_ metadata: inout JSON) {
        guard let owners = metadata["ownerReferences"]?.arrayValue, owners.count > 1 else { return }
        var seen: Set<JSON> = []
        metadata["ownerReferences"] = .array(owners.filter { seen.insert($0).inserted })
    }

    /// `kind` and `apiVersion` come first in what is stored.
    private static func setTypeMeta(_ kind: ResourceKind, _ json: inout JSON) {
        let given: [JSONObject.Member] = json.objectValue?.members ?? []
        var members: [JSONObject.Member] = []
        members.reserveCapacity(given.count + 3)
        members.append(JSONObject.Member(key: "kind", value: .string(kind.kind)))
        members.append(JSONObject.Member(key: "apiVersion", value: .string(kind.apiVersion)))
        for member in given
        where !member.key.hasSameBytes(as: "kind") && !member.key.hasSameBytes(as: "apiVersion") {
            members.append(member)
        }
        json = .object(JSONObject(uniqueMembers: members))
    }

    private static func checkNamespace(
        _ kind: ResourceKind, _ metadata: inout JSON, namespace: String
    ) throws(APIError) {
        let given = metadata["namespace"]?.stringValue ?? ""
        guard kind.isNamespaced else {
            metadata["namespace"] = nil
            return
        }
        guard given.isEmpty || given == namespace else {
            throw .badRequest(
                "the namespace of the provided object does not match the namespace sent on the "
                    + "request")
        }
        metadata["namespace"] = .string(namespace)
    }
}
