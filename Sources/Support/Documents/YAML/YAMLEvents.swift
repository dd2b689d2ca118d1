import Basics
import CYAML

/// libyaml's event parser. Events come one at a time, so limits apply before work piles up.
@safe final class YAMLEvents {
    enum Content {
        case scalar(YAMLScalar)
        case alias(String)
        case sequence
        case mapping
        /// Of a collection, the document or the input.
        case end
    }

    struct Event {
        var content: Content
        var anchor: String?
    }

    /// libyaml searches all `%TAG` directives for every tag, and copies the prefix each time.
    private static let tagDirectivesMax: Int = 100
    private static let tagBytesMax: Int = 256

    /// Where the latest event begins.
    private(set) var line: Int = 0
    /// The lines between the latest event and a syntax error, one of which has the cause.
    private(set) var suspectLines: ClosedRange<Int>?
    private(set) var hasEnded: Bool = false
    /// The first line that the events so far do not vouch for.
    private var openLine: Int = 1
    private let parser: UnsafeMutablePointer<yaml_parser_t>
    private let input: UnsafeMutablePointer<UInt8>

    init(_ bytes: Bytes) throws(JSONError) {
        var directives: Int = 0
        // UTF-16 has zeros between the letters.
        let isWide: Bool = bytes.contains(0)
        let letters: Bytes = isWide ? bytes.filter { $0 != 0 } : bytes
        for index in letters.indices where letters[index] == UInt8(ascii: "%") {
            // A line break is a control character or ends in a byte above ASCII.
            if !isWide, index > 0, (0x20..<0x80).contains(letters[index - 1]) { continue }
            if letters[index...].starts(with: "%TAG".utf8) { directives += 1 }
        }
        guard directives <= Self.tagDirectivesMax else { throw YAML.error("too many directives") }
        unsafe parser = .allocate(capacity: 1)
        unsafe input = .allocate(capacity: bytes.count + 1)
        unsafe input.initialize(from: bytes, count: bytes.count)
        guard unsafe yaml_parser_initialize(parser) == 1 else { throw YAML.error("out of memory") }
        unsafe yaml_parser_set_input_string(parser, input, bytes.count)
    }

    deinit {
        unsafe yaml_parser_delete(parser)
        unsafe parser.deallocate()
        unsafe input.deallocate()
    }

    func next() throws(JSONError) -> Event {
        var event: yaml_event_t = unsafe yaml_event_t()
        guard unsafe yaml_parser_parse(parser, &event) == 1 else { throw failure() }
        defer { unsafe yaml_event_delete(&event) }
        line = unsafe event.start_mark.line + 1
        let type: yaml_event_type_t = unsafe event.type
        openLine = line
        if type == YAML_STREAM_END_EVENT || type == YAML_NO_EVENT { hasEnded = true }
        switch type {
        case YAML_STREAM_START_EVENT, YAML_DOCUMENT_START_EVENT: return try next()
        case YAML_ALIAS_EVENT:
            let name: String? = unsafe Self.text(event.data.alias.anchor)
            return Event(content: .alias(name ?? ""))
        case YAML_SEQUENCE_START_EVENT:
            _ = try unsafe Self.tag(event.data.sequence_start.tag)
            return unsafe Event(
                content: .sequence, anchor: Self.text(event.data.sequence_start.anchor))
        case YAML_MAPPING_START_EVENT:
            _ = try unsafe Self.tag(event.data.mapping_start.tag)
            return unsafe Event(
                content: .mapping, anchor: Self.text(event.data.mapping_start.anchor))
        case YAML_SCALAR_EVENT:
            let data = unsafe event.data.scalar
            let text = unsafe String(
                decoding: UnsafeBufferPointer(start: data.value, count: data.length), as: UTF8.self)
            let scalar = try unsafe YAMLScalar(
                text: text, tag: Self.tag(data.tag), isPlain: data.style == YAML_PLAIN_SCALAR_STYLE)
            if !scalar.isPlain { openLine = unsafe event.end_mark.line + 1 }
            return unsafe Event(content: .scalar(scalar), anchor: Self.text(data.anchor))
        default: return Event(content: .end)
        }
    }

    private func failure() -> JSONError {
        let given: String? = unsafe parser.pointee.problem.map { unsafe String(cString: $0) }
        var problem: String = given ?? "invalid document"
        if unsafe parser.pointee.error == YAML_READER_ERROR {
            // The reader runs ahead of the scanner, and knows only the byte.
            let count: Int = unsafe parser.pointee.problem_offset
            line = unsafe UnsafeBufferPointer(start: input, count: count).count { $0 == 0x0a } + 1
            let isNUL: Bool = unsafe parser.pointee.problem_value == 0
            if isNUL || !problem.hasPrefix("control") { problem = UserFile.notUTF8 }
        } else {
            line = unsafe parser.pointee.problem_mark.line + 1
            suspectLines = min(openLine, line)...line
        }
        return YAML.error("line \(line): \(problem)")
    }

    private static func text(_ pointer: UnsafeMutablePointer<UInt8>?) -> String? {
        unsafe pointer.map { unsafe String(cString: $0) }
    }

    private static func tag(_ pointer: UnsafeMutablePointer<UInt8>?) throws(JSONError) -> String? {
        guard let tag: String = unsafe text(pointer) else { return nil }
        guard tag.utf8.count <= tagBytesMax else { throw YAML.error("a tag is too long") }
        return tag
    }
}
