import Basics
import Documents
import Host

/// The dashboard's files. They are read for each request, so an edit needs only a reload.
enum Assets {
    private static let types: [Substring: String] = [
        "html": "text/html", "js": "text/javascript", "css": "text/css", "svg": "image/svg+xml",
    ]
    /// Where Debian has what an installation keeps in `vendor`.
    private static let libraries: [Substring: String] = [
        "codemirror": "/usr/share/javascript/codemirror",
        "xterm-lib": "/usr/share/nodejs/xterm/lib",
    ]

    /// Built once, because it reads a whole folder and anyone may ask for it.
    private static let xtermModules: Locked<Bytes?> = Locked(nil)

    private static let isBuiltIn: Bool = BuiltInFiles.contains("dashboard/index.html")

    /// Inside the program, or else an installation at any prefix, the checkout that holds the
    /// binary, or the one that built it.
    static let folder: String? = {
        if isBuiltIn { return "dashboard" }
        func ancestor(_ path: String, _ levels: Int) -> String {
            path.pathParts.dropLast(levels).map { "/" + $0 }.joined()
        }
        let program: String = Files.linkTarget("/proc/self/exe") ?? ""
        var choices: [String] = [2, 3].map { ancestor(program, $0) + "/share/martlet/dashboard" }
        if let index: Int = program.pathParts.lastIndex(where: { $0.hasPrefix(".build") }) {
            choices.append(ancestor(program, program.pathParts.count - index) + "/dashboard")
        }
        choices += [ancestor(#filePath, 4) + "/dashboard", "/usr/share/martlet/dashboard"]
        return choices.first { Files.exists($0 + "/index.html") }
    }()

    static func file(_ path: String) -> (type: String, body: Bytes)? {
        let parts: [Substring] = path.pathParts
        let isPlain: Bool = path.allSatisfy {
            $0.isASCII && ($0.isLetter || $0.isNumber || "/.-".contains($0))
        }
        guard isPlain, !parts.contains(where: { $0.hasPrefix(".") }), let folder,
            let type: String = types[path.split(separator: ".").last ?? ""]
        else { return nil }
        func library(_ name: Substring) -> String {
            let own: String = "\(folder)/vendor/\(name)"
            return isBuiltIn || Files.exists(own) ? own : libraries[name] ?? own
        }
        if path == "vendor/xterm-modules.js" {
            if let known: Bytes = xtermModules.withLock({ $0 }) { return (type, known) }
            guard let table = try? modules(in: library("xterm-lib")), !table.isEmpty else {
                return nil
            }
            let script = Bytes("window.xtermModules = {\n\(table)};".utf8)
            xtermModules.withLock { $0 = script }
            return (type, script)
        }
        var file: String = folder + "/" + path
        if parts.count > 2, parts[0] == "vendor" {
            file = library(parts[1]) + "/" + parts.dropFirst(2).joined(separator: "/")
        }
        return (try? read(file)).map { (type, $0) }
    }

    private static func read(_ path: String) throws -> Bytes? {
        try isBuiltIn ? BuiltInFiles.read(path) : Files.read(path)
    }

    private static func paths(below folder: String) throws -> [String] {
        if isBuiltIn { return BuiltInFiles.paths(below: folder) }
        return try Files.entries(folder).flatMap { name -> [String] in
            guard Files.isDirectory("\(folder)/\(name)") else { return [name] }
            return try paths(below: "\(folder)/\(name)").map { "\(name)/\($0)" }
        }
    }

    /// Debian has xterm only as CommonJS files. This makes each a function for the browser.
    private static func modules(in root: String) throws -> String {
        var out: String = ""
        for path in try paths(below: root) where path.split(separator: ".").dropFirst() == ["js"] {
            guard let bytes: Bytes = try read("\(root)/\(path)") else { continue }
            let source = String(decoding: bytes, as: UTF8.self)
            out += "\(JSON.string("/" + path))(require, exports, module) {\n\(source)\n},\n"
        }
        return out
    }
}
