import Documents
import Identity
import Objects

/// Cuts the report of a trial down to what the user may read.
extension Caller {
    /// An item needs `get` on its object or `list` without a name, and `list` for any pods in it.
    func readable(_ items: [JSON]) async throws(APIError) -> [JSON] {
        var known: [AccessRequest: Bool] = [:]
        var shown: [JSON] = []
        for item in items {
            guard let resource = item["resource"]?.stringValue else {
                throw .internalError("an item of the trial's report names no resource")
            }
            var needed = [Self.listing(resource, around: item)]
            if let name = item["name"]?.stringValue, !name.isEmpty {
                (needed[0].verb, needed[0].name) = ("get", name)
            }
            needed += (item["pods"]?.elements ?? []).map { Self.listing("pods", around: $0) }
            for access in needed where known[access] == nil {
                known[access] = try await may(access)
            }
            if needed.allSatisfy({ known[$0] == true }) { shown.append(item) }
        }
        return shown
    }

    /// In the item's namespace, or in the cluster if it has none.
    private static func listing(_ resource: String, around item: JSON) -> AccessRequest {
        let plural = resource.prefix { $0 != "." }
        var access = AccessRequest(
            verb: "list", group: String(resource.dropFirst(plural.count + 1)),
            resource: String(plural))
        if let namespace = item["namespace"]?.stringValue { access.namespace = namespace }
        return access
    }

    /// Of a finding that rests on an object which the user may not read, only the fact remains, and
    /// nothing if that is its own object. The symptoms of a dropped cause take its place.
    func readable(findings: JSON?) async throws(APIError) -> [JSON] {
        let causes = findings?.elements ?? []
        let all = causes + causes.flatMap { $0["symptoms"]?.elements ?? [] }
        let allowed = Set(try await readable(all.flatMap { $0["sources"]?.elements ?? [] }))
        func shown(_ finding: JSON) -> [JSON] {
            let symptoms = (finding["symptoms"]?.elements ?? []).flatMap(shown)
            guard let object = finding["object"], allowed.contains(object) else { return symptoms }
            let isOpen = (finding["sources"]?.elements ?? []).allSatisfy(allowed.contains)
            guard var result = finding[isOpen ? "whole" : "veiled"] else { return symptoms }
            result["symptoms"] = .array(symptoms)
            return [result]
        }
        return causes.flatMap(shown)
    }

    /// The report's assumptions as sentences, with the findings that other programs should resolve.
    func readableAssumptions(of report: JSON) async throws(APIError) -> [JSON] {
        let all = report["assumptions"]?.elements ?? []
        let named = try await readable(all.filter { $0.stringValue == nil })
        let doubts = try await readable(findings: report["doubts"]).compactMap {
            $0["message"]?.stringValue
        }
        return all.filter { $0.stringValue != nil } + named.compactMap { $0["message"] }
            + doubts.map { .string("a program that a plan does not run resolves that \($0)") }
    }
}
