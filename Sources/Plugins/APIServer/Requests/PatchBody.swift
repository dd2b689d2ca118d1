import Basics
import Documents
import Objects

/// A JSON, merge or strategic merge patch, ready to be applied as often as it takes.
struct PatchBody: Sendable {
    private enum Form: Sendable {
        case json(JSONPatch)
        case merge(JSON)
        case strategic(JSON)
    }

    static let applyType: String = "application/apply-patch+yaml"
    static let mediaTypes: [String] = [
        "application/json-patch+json", "application/merge-patch+json",
        "application/strategic-merge-patch+json", applyType,
    ]

    /// Custom resources have no patch strategies.
    static func mediaTypes(isCustom: Bool) -> [String] {
        isCustom ? [mediaTypes[0], mediaTypes[1], applyType] : mediaTypes
    }

    private let custom: (any CustomVersion)?
    private let form: Form
    private let validation: FieldValidation
    private var duplicates: [String] = []

    init(_ context: RequestContext) throws(APIError) {
        let type: String = context.mediaType
        custom = context.customBody
        let supported: [String] = Self.mediaTypes(isCustom: custom != nil)
        guard supported.contains(type) else { throw .unsupportedMediaType(supported) }
        validation = try context.fieldValidation()
        let json: JSON
        do {
            json = try JSON.parse(context.body, duplicates: &duplicates)
        } catch {
            throw .badRequest("error decoding patch: \(error.message)")
        }
        if type == Self.mediaTypes[0] {
            do { form = .json(try JSONPatch(json)) } catch { throw APIError(error) }
            return
        }
        guard case .object = json else {
            throw .badRequest("error decoding patch: the patch must be an object")
        }
        form = type == Self.mediaTypes[1] ? .merge(json) : .strategic(json)
    }

    /// The patched object, checked against the schema.
    func apply(
        to object: JSON, apiVersion: String, kind: String
    ) throws(APIError) -> (json: JSON, warnings: [String]) {
        var patched: JSON
        do {
            switch form {
            case .json(let patch): patched = try patch.apply(to: object)
            case .merge(let patch): patched = MergePatch.apply(patch, to: object)
            case .strategic(let patch):
                patched = try StrategicMergePatch.apply(
                    patch, to: object, message: Schema.message(apiVersion: apiVersion, kind: kind))
                // The path says what is patched, whatever type the patch names.
                for key in ["apiVersion", "kind"] { patched[key] = object[key] }
            }
        } catch {
            throw APIError(error)
        }
        do {
            return try RequestBody.conform(
                patched, apiVersion: apiVersion, kind: kind, custom: custom,
                fieldValidation: validation,
                duplicates: duplicates)
        } catch {
            throw .invalid(kind: "", group: "", .invalid("patch", "", error.message))
        }
    }
}
