import Basics
import Documents
import Store

extension RangeFile {
    /// The keys of a file that an agent of release 0.3 wrote. Nil for a damaged one.
    static func keys(inJSON bytes: Bytes) -> [KeyValue]? {
        guard let json = try? JSON.parse(bytes), json["format"]?.intValue == 1 else { return nil }
        if let pod: JSON = json["pod"] {
            let needs: [String] = (json["needs"]?.elements ?? []).compactMap(\.stringValue)
            return SavedPod(json: pod, revision: json["revision"]?.intValue ?? 0, needs: Set(needs))
                .keys
        }
        var values: [KeyValue] = []
        for entry in json["values"]?.elements ?? [] {
            guard let key = try? Base64.decode(entry["key"]?.stringValue ?? "").get(),
                let value = try? Base64.decode(entry["value"]?.stringValue ?? "").get()
            else { return nil }
            values.append(KeyValue(key, value, revision: entry["revision"]?.intValue ?? 0))
        }
        return values
    }
}
