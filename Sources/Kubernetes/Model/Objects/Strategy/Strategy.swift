public import Basics
public import Documents

/// What the API does to an object between a request and the store, following the kind's rules.
///
/// A create or update has a `begin` and a `finish` phase; mutating admission runs between them.
/// All functions are pure: the caller supplies the time and fresh names.
public enum Strategy {
    /// The object to store for a create request, without admission.
    public static func prepareCreate(
        _ kind: ResourceKind, _ json: JSON, namespace: String, now: WallTime, uid: String,
        nameSuffix: String
    ) throws(APIError) -> JSON {
        let begun: JSON = try beginCreate(
            kind, json, namespace: namespace, now: now, uid: uid, nameSuffix: nameSuffix)
        return try finishCreate(kind, begun, now: now)
    }

    /// Sets the metadata that the server owns, clears the status and applies defaults.
    ///
    /// - Parameters:
    ///   - namespace: of the request's path; empty for kinds without.
    ///   - uid: a fresh one.
    ///   - nameSuffix: five fresh characters (`Names.suffix`), used with `generateName`.
    public static func beginCreate(
        _ kind: ResourceKind, _ json: JSON, namespace: String, now: WallTime, uid: String,
        nameSuffix: String
    ) throws(APIError) -> JSON {
        var json: JSON = json
        try Metadata.prepareCreate(
            kind, &json, namespace: namespace, now: now, uid: uid, nameSuffix: nameSuffix)
        if kind.hasSubresource(.status), !kind.rules.keepsStatusOnCreate {
            json["status"] = kind.custom == nil ? .object(JSONObject()) : nil
        }
        kind.rules.defaults(&json)
        return json
    }

    /// Applies defaults to what admission added, sets the initial status and validates.
    public static func finishCreate(
        _ kind: ResourceKind, _ json: JSON, now: WallTime
    ) throws(APIError) -> JSON {
        var json: JSON = json
        kind.rules.defaults(&json)
        try finishCreate(kind, defaulted: &json, now: now)
        return json
    }

    /// The same for an object that lacks no defaults.
    public static func finishCreate(
        _ kind: ResourceKind, defaulted json: inout JSON, now: WallTime
    ) throws(APIError) {
        kind.rules.prepareCreate(&json, now)
        let errors: [FieldError] = allErrors(kind, json, nil)
        if !errors.isEmpty {
            throw .invalid(kind, json.path("metadata", "name")?.stringValue ?? "", errors)
        }
    }

    /// Fills in what a client may leave out.
    public static func applyDefaults(_ kind: ResourceKind, _ json: inout JSON) {
        kind.rules.defaults(&json)
    }

    public static func warnings(_ kind: ResourceKind, _ json: JSON, old: JSON?) -> [String] {
        Array(kind.rules.warnings(json, old).prefix(warningsMax))
    }

    /// Warnings travel in response headers.
    private static let warningsMax: Int = 20
}
