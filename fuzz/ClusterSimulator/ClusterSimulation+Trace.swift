import Basics
import Documents
import Journal
import Kinds
import ObjectCache
import Objects

extension ClusterSimulation {
    /// One line for each write of a commit, with the fields that it changed.
    func trace(_ batch: CacheBatch, journal: Bytes?) {
        let entry: JournalEntry? = journal.flatMap { JournalEntry($0) }
        for event in batch.events where event.kind != .lease {
            guard let object: Object = (event.new ?? event.old)?.object else { continue }
            if event.kind == .event {
                let about: String = object.json.path("involvedObject", "name")?.stringValue ?? ""
                if event.new != nil { note("  event \(about): \(object.json["message"] ?? "")") }
                continue
            }
            let author = entry?.author(of: event.key)?.user.split(separator: ":").last ?? ""
            var changes: [String] = [
                event.new == nil ? "removed" : "created \(object.uid.prefix(8))"
            ]
            if let old: Object = event.old?.object, event.new != nil {
                changes = Self.differences(old.json, object.json, at: "")
            }
            let what: String = changes.joined(separator: " ")
            note("  @\(event.revision) \(author): \(object.title) \(what.prefix(600))")
        }
    }

    private static func differences(_ old: JSON?, _ new: JSON?, at name: String) -> [String] {
        guard old != new, name != "managedFields", !name.hasSuffix("TransitionTime") else {
            return []
        }
        if let members: JSONObject = new?.objectValue, !members.isEmpty {
            let gone: [String] = old?.objectValue?.keys.filter { !members.contains($0) } ?? []
            return (members.keys + gone).flatMap { differences(old?[$0], members[$0], at: $0) }
        }
        if name == "conditions" {
            func states(_ list: JSON?) -> [String] {
                (list?.elements ?? []).map { entry in
                    ["type", "status", "reason"].compactMap { entry[$0]?.stringValue }
                        .joined(separator: ":")
                }
            }
            return states(new).filter { !states(old).contains($0) }
        }
        if name == "containerStatuses" { return differences(old?[0], new?[0], at: name) }
        return ["\(name)=\(new?.description.prefix(120) ?? "nil")"]
    }
}

extension Object {
    /// As in `pod shop/web-0`.
    var title: String { "\(kind.singular) \(namespace.isEmpty ? "" : namespace + "/")\(name)" }
    var nodeName: String { json.path("spec", "nodeName")?.stringValue ?? "" }
    var phase: String { json.path("status", "phase")?.stringValue ?? "" }
    var hasEnded: Bool { phase == "Succeeded" || phase == "Failed" }
    var isActive: Bool { !hasEnded && !isBeingDeleted }
    var isReady: Bool { condition("Ready")?["status"] == "True" }

    func condition(_ type: String) -> JSON? {
        json.path("status", "conditions")?.elements.first { $0["type"]?.stringValue == type }
    }

    /// A number in the status, where zero is left out.
    func reported(_ field: String) -> Int { Int(json.path("status", field)?.intValue ?? 0) }
}
