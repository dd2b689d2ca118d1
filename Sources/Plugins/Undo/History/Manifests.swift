public import Basics
public import Documents
public import Objects

/// Reads the objects of a YAML or JSON file.
public enum Manifests {
    /// Accepts several documents and `List` objects. Errors name the line in the whole file.
    public static func parse(_ bytes: Bytes) throws(APIError) -> [JSON] {
        let documents: [UserDocument]
        do { documents = try UserDocument.all(in: bytes) } catch {
            throw .badRequest(error.message)
        }
        var objects: [JSON] = []
        for document in documents where !document.json.isNull {
            if let problem: String = document.repeatedKey { throw .badRequest(problem) }
            let json: JSON = document.json
            let isList: Bool = json["kind"]?.stringValue?.hasSuffix("List") == true
            for item in (isList ? json["items"]?.arrayValue : nil) ?? [json] {
                guard item["apiVersion"]?.stringValue != nil, item["kind"]?.stringValue != nil,
                    item.path("metadata", "name")?.stringValue?.isEmpty == false
                else {
                    throw .badRequest(
                        "document at line \(document.line): apiVersion, kind and metadata.name "
                            + "must be given as strings" + (document.doubt.map { "; " + $0 } ?? ""))
                }
                objects.append(item)
            }
        }
        return objects
    }
}
