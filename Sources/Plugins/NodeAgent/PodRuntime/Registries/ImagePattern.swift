import Glibc

/// The images that a login or a credential provider is for.
struct ImagePattern: Sendable, Hashable {
    /// A host, in which `*` stands for part of one label.
    let host: String
    /// A prefix of the repositories.
    let path: String

    init(_ text: String) {
        var parts: [Substring] = text.lowercased().split(separator: "/")
        if parts.first == "https:" || parts.first == "http:" { parts.removeFirst() }
        let authority: Substring = parts.isEmpty ? "" : parts.removeFirst()
        let name = String(authority.split(separator: "@").last ?? "")
        if parts.first == "v1" || parts.first == "v2" { parts.removeFirst() }
        host = Self.usualName(name)
        path = parts.joined(separator: "/")
    }

    /// False if no image has such a name, as with a tag, or a wildcard in the path.
    var isPossible: Bool {
        func isMade(_ text: String, of marks: String) -> Bool {
            text.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || marks.contains($0)) }
        }
        return !host.isEmpty && !host.hasSuffix(":") && isMade(host, of: "._-:*?[]!^")
            && isMade(path, of: "._-/")
    }

    func covers(_ image: ImageReference) -> Bool {
        guard image.repository.hasPrefix(path) else { return false }
        // With slashes for separators, a wildcard stays within its label.
        func asPath(_ host: String) -> String {
            host.replacing(".", with: "/").replacing(":", with: "/:")
        }
        let registry: String = Self.usualName(image.registry.lowercased())
        if host == registry { return true }
        return [registry, image.registry].contains {
            unsafe fnmatch(asPath(host), asPath($0), FNM_PATHNAME) == 0
        }
    }

    private static func usualName(_ host: String) -> String {
        ["index.docker.io", "registry-1.docker.io"].contains(host) ? "docker.io" : host
    }
}
