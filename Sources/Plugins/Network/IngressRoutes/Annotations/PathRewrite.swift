package import Basics

/// Fills a `rewrite-target` with the groups of the matched path.
package enum PathRewrite {
    /// Of nginx's variables only the groups exist.
    static func isValid(_ template: String) -> Bool {
        let parts: [Substring] = template.split(separator: "$", omittingEmptySubsequences: false)
        return ["/", "$"].contains(template.first) && !template.contains { " #".contains($0) }
            && parts.dropFirst().allSatisfy { $0.first?.isNumber == true }
    }

    /// The new request target, with the query of the original one.
    package static func target(
        _ template: String, pattern: PathPattern, path: Bytes, original: String
    ) throws(Refusal) -> String {
        guard let text = String(validating: path, as: UTF8.self),
            let groups = pattern.groups(in: text)
        else { throw Refusal(400, "invalid path") }
        let parts: [Substring] = template.split(separator: "$", omittingEmptySubsequences: false)
        var result = String(parts[0])
        var isInQuery: Bool = result.contains("?")
        for part in parts.dropFirst() {
            if let number = part.first?.wholeNumberValue, number < groups.count,
                let range = groups[number]
            {
                result += escaped(path[range], inQuery: isInQuery)
            }
            result += part.dropFirst()
            isInQuery = isInQuery || part.contains("?")
            guard result.utf8.count <= 65_536 else { throw Refusal(414, "the path is too long") }
        }
        // With /files(.*) and /public/$1, the path /files../x would leave /public.
        let decoded = Bytes(PercentCoding.decode(result.prefix { $0 != "?" }).utf8)
        guard !decoded.split(separator: .slash).contains(where: RequestPath.hidesParent) else {
            throw Refusal(400, "invalid path")
        }
        if let mark = original.utf8.firstIndex(of: UInt8(ascii: "?")) {
            result += result.contains("?") ? "&" : "?"
            result += String(decoding: original.utf8[mark...].dropFirst(), as: UTF8.self)
        }
        return result.hasPrefix("/") ? result : "/" + result
    }

    static func escaped(_ bytes: ArraySlice<UInt8>, inQuery: Bool) -> String {
        let special: String = "\"#%<>?\\^`{|}" + (inQuery ? "&+;=" : "")
        return PercentCoding.encode(bytes) {
            (0x21...0x7e).contains($0) && !special.utf8.contains($0)
        }
    }
}
