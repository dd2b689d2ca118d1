public import Basics

/// YAML bodies: the first document, converted to JSON as sigs.k8s.io/yaml does.
public enum YAML {
    /// What aliases have expanded to so far. The documents of one input share it.
    public struct Expansion: Sendable {
        fileprivate var nodes: Int = 0
        fileprivate var bytes: Int = 0

        public init() {}
    }

    public static func parse(_ bytes: Bytes) throws(JSONError) -> JSON {
        var duplicates: [String] = []
        return try parse(bytes, duplicates: &duplicates)
    }

    public static func parse(
        _ bytes: Bytes, duplicates: inout [String]
    ) throws(JSONError) -> JSON {
        var expansion = Expansion()
        return try parse(bytes, duplicates: &duplicates, expansion: &expansion)
    }

    /// Reads one document of several. The limits on aliases hold for all of them together.
    public static func parse(
        _ bytes: Bytes, duplicates: inout [String], expansion: inout Expansion
    ) throws(JSONError) -> JSON {
        // kubectl and Helm send JSON, some of which (surrogate pairs) is not YAML 1.1.
        if bytes.first == UInt8(ascii: "{"),
            let json = try? JSON.parse(bytes, duplicates: &duplicates)
        {
            return json
        }
        var composer = Composer(events: try YAMLEvents(bytes), copied: expansion)
        let json: JSON = try composer.value(try composer.events.next(), depth: 0) ?? .null
        // Content that follows the root value is an error, which only the next event reports.
        _ = try composer.events.next()
        duplicates = composer.duplicates
        expansion = composer.copied
        return json
    }

    /// Reads all documents of a person's file. Every error begins with its line.
    static func documents(in bytes: Bytes) throws(JSONError) -> [UserDocument] {
        let events = try YAMLEvents(bytes)
        var found: [UserDocument] = []
        var expansion = Expansion()
        do throws(JSONError) {
            while case let root = try events.next(), !events.hasEnded {
                try UserDocument.requireRoom(after: found.count)
                var composer = Composer(events: events, copied: expansion, typing: TypingCheck())
                found.append(try composer.document(root))
                expansion = composer.copied
            }
        } catch {
            try refuseStrayMark(in: bytes, through: events.line)
            throw explain(error, in: bytes, at: events)
        }
        try refuseStrayMark(in: bytes)
        // A slip in the first line can turn a whole file into one string.
        if let text = found.first(where: { $0.json.stringValue != nil }) {
            let remark: String = UserFile.remark(on: bytes, lines: text.line...text.line)
            if !remark.isEmpty {
                throw JSONError("line \(text.line): expected keys with values\(remark)", at: 0)
            }
        }
        return found
    }

    /// libyaml takes a byte order mark at the start of a line for one column of indentation, which
    /// only a comment is not changed by.
    private static func refuseStrayMark(in bytes: Bytes, through last: Int = .max) throws(JSONError)
    {
        let mark: Bytes = [0x0a, 0xef, 0xbb, 0xbf]
        let found: Int? = bytes.indices.first {
            bytes[$0...].starts(with: mark) && bytes.dropFirst($0 + 4).first != 0x23
        }
        guard let found else { return }
        let line: Int = bytes[...found].count { $0 == 0x0a } + 1
        if line <= last {
            throw JSONError("line \(line): found a stray byte order mark (U+FEFF)", at: 0)
        }
    }

    private static func explain(_ error: JSONError, in bytes: Bytes, at events: YAMLEvents)
        -> JSONError
    {
        var message = String(error.message.trimmingPrefix("yaml: "))
        if !message.hasPrefix("line ") { message = "line \(events.line): \(message)" }
        // The lines of a file in broken UTF-16 are known to libyaml alone.
        if let lines: ClosedRange<Int> = events.suspectLines, !bytes.contains(0) {
            let isTab: Bool = message.contains("tab char") || message.hasSuffix("start any token")
            message += UserFile.remark(on: bytes, lines: lines, forbidsTabs: isTab)
        }
        return JSONError(message, at: 0)
    }

    static func error(_ reason: String) -> JSONError { JSONError("yaml: " + reason, at: 0) }

    /// Describes the keys that a mapping has twice, by their lines.
    public static func repeatedKeys(in bytes: Bytes) throws(JSONError) -> [String] {
        var composer = Composer(events: try YAMLEvents(bytes))
        _ = try composer.value(try composer.events.next(), depth: 0)
        return composer.repeatedKeys
    }

    /// Builds values from events. An alias is charged its full size as soon as it is read.
    private struct Composer {
        let events: YAMLEvents
        var duplicates: [String] = []
        var repeatedKeys: [String] = []
        var anchors: [String: JSON] = [:]
        var path: [String] = []
        var copied: Expansion = Expansion()
        /// Nil for the body of a request, which is read as kube-apiserver reads it.
        var typing: TypingCheck?

        mutating func document(_ root: YAMLEvents.Event) throws(JSONError) -> UserDocument {
            let line: Int = events.line
            try check(root, at: .ownLine)
            let json: JSON = try value(root, depth: 0) ?? .null
            // Content that follows the root value is an error, which only the next event reports.
            _ = try events.next()
            let repeated: String? = zip(repeatedKeys, duplicates).map {
                "\($0): duplicate field \($1)"
            }.first
            return UserDocument(
                line: line, json: json, repeatedKey: repeated, doubt: typing?.doubt,
                hint: typing?.hint)
        }

        private mutating func check(_ event: YAMLEvents.Event, at place: TypingCheck.Place)
            throws(JSONError)
        {
            guard case .scalar(let scalar) = event.content else { return }
            let line: Int = events.line
            try typing?.visit(scalar, at: place, line: line)
        }

        /// The value that begins with `event`; nil at the end of a collection.
        mutating func value(_ event: YAMLEvents.Event, depth: Int) throws(JSONError) -> JSON? {
            guard depth <= InputLimits.depthMax else { throw YAML.error("exceeded max depth") }
            let result: JSON
            switch event.content {
            case .end: return nil
            case .alias(let name): return try alias(name, depth: depth)
            case .scalar(let scalar): result = try scalar.value()
            case .mapping: result = .object(try mapping(depth: depth + 1))
            case .sequence:
                var elements: [JSON] = []
                while let element = try child("[\(elements.count)]", depth: depth + 1) {
                    elements.append(element)
                }
                result = .array(elements)
            }
            if let anchor = event.anchor { anchors[anchor] = result }
            return result
        }

        /// - Parameter keyLine: nil for an item of a list.
        private mutating func child(_ step: String, keyLine: Int? = nil, depth: Int)
            throws(JSONError) -> JSON?
        {
            path.append(step)
            defer { path.removeLast() }
            let event: YAMLEvents.Event = try events.next()
            try check(
                event, at: keyLine == nil ? .item : keyLine == events.line ? .afterKey : .ownLine)
            return try value(event, depth: depth)
        }

        private mutating func alias(_ name: String, depth: Int) throws(JSONError) -> JSON {
            guard let target = anchors[name] else { throw YAML.error("unknown anchor referenced") }
            let extent = Extent(target)
            try charge(nodes: extent.nodes, bytes: extent.bytes)
            guard depth + extent.depth <= InputLimits.depthMax else {
                throw YAML.error("exceeded max depth")
            }
            return target
        }

        private mutating func charge(nodes: Int, bytes: Int) throws(JSONError) {
            copied.nodes += nodes
            copied.bytes += bytes
            guard copied.nodes <= InputLimits.aliasedNodesMax,
                copied.bytes <= InputLimits.copiedBytesMax
            else { throw YAML.error("document contains excessive aliasing") }
        }

        private mutating func mapping(depth: Int) throws(JSONError) -> JSONObject {
            var object = JSONObject()
            var written: Set<ExactString> = []
            while true {
                let event: YAMLEvents.Event = try events.next()
                try check(event, at: .key)
                guard let key = try value(event, depth: depth) else { return object }
                guard key.objectValue == nil, key.arrayValue == nil, !key.isNull else {
                    throw YAML.error("a key of a mapping is not a string, number or boolean")
                }
                let name: String = key.stringValue ?? key.description
                let step: String = (path.isEmpty ? "" : ".") + name
                let line: Int = events.line
                let member: JSON = try child(step, keyLine: line, depth: depth) ?? .null
                if name == "<<", case .scalar(let scalar) = event.content, scalar.isPlain {
                    try merge(member, into: &object)
                    continue
                }
                if !written.insert(ExactString(name)).inserted, duplicates.count < JSON.faultsMax {
                    duplicates.append(InputLimits.shortened(path.joined() + step))
                    let shown: String = InputLimits.shortened(name)
                    repeatedKeys.append("line \(line): key \"\(shown)\" already set in map")
                }
                object.replace(name, with: member)
            }
        }

        private mutating func merge(_ value: JSON, into object: inout JSONObject) throws(JSONError)
        {
            let sources: [JSON] = value.arrayValue ?? [value]
            for source in sources.reversed() {
                guard let members = source.objectValue else {
                    throw YAML.error("map merge requires map or sequence of maps")
                }
                try charge(nodes: members.count, bytes: 0)
                for member in members { object.replace(member.key, with: member.value) }
            }
        }
    }
}
