package import struct HTTP.HTTPHeaders
package import struct NIOCore.ByteBuffer

/// Why the proxy answers a request itself.
package struct Refusal: Error, Equatable {
    package let status: Int
    package let message: String
    package var headers: [String: String]
    package var cookies: [String] = []

    package static let tooLarge: Refusal = Refusal(413, "the request body is too large")

    package init(_ status: Int, _ message: String, headers: [String: String] = [:]) {
        self.headers = headers
        self.status = status
        self.message = message
    }
}

/// Checks header fields, copies those that a proxy passes on, and notes what the others say.
struct FieldSection {
    private static let connectionOptionsMax = 32

    private(set) var host: ByteWindow?
    private(set) var contentLength: Int?
    private(set) var isChunked = false
    private(set) var saysClose = false
    private(set) var saysKeepAlive = false
    private(set) var saysUpgrade = false
    private(set) var upgrade: ByteWindow?
    private(set) var expectsContinue = false
    private(set) var acceptsTrailers = false
    /// The value of `AuthenticationSubject.header`.
    private(set) var guardedPath: ByteWindow?
    private(set) var hasDate = false
    private(set) var hasServer = false
    /// Further fields that `Connection` limits to one hop.
    private var hopNames: [ByteWindow] = []

    init(_ lines: ByteWindow, isRequest: Bool, copyingTo text: inout HeadWriter) throws {
        let start: Int = text.count
        var rest = lines
        // Successive lines that pass unchanged are copied in one step.
        var run = rest
        while true {
            let remaining = rest.count
            let line = rest.takeLine()
            let passes = try !line.isEmpty && read(line, isRequest: isRequest)
            if passes, remaining - rest.count == line.count + 2 { continue }
            if run.count > remaining { text.write(run.part(to: run.count - remaining)) }
            run = rest
            if line.isEmpty { break }
            guard passes else { continue }
            text.write(line)
            text.write("\r\n")
        }
        if isChunked, contentLength != nil {
            throw Refusal(400, "both Content-Length and Transfer-Encoding")
        }
        if !hopNames.isEmpty { removeHopFields(from: &text, after: start) }
    }

    /// Returns whether the field is passed on.
    private mutating func read(_ line: ByteWindow, isRequest: Bool) throws -> Bool {
        let name: ByteWindow = line.leadingToken
        guard !name.isEmpty, name.count < line.count, line[name.count] == .colon,
            line.isFieldValue
        else {
            throw Refusal(
                400, line.find(.colon) == nil ? "header without a colon" : "invalid header")
        }
        var value: ByteWindow { line.part(from: name.count + 1).trimmed }
        if name.equals("content-length") {
            guard let length = value.number(radix: 10), contentLength == nil else {
                throw Refusal(400, "invalid Content-Length")
            }
            contentLength = length
        } else if name.equals("transfer-encoding") {
            guard value.equals("chunked") else { throw Refusal(501, "unknown Transfer-Encoding") }
            guard !isChunked else { throw Refusal(400, "repeated Transfer-Encoding") }
            isChunked = true
        } else if name.equals("connection") {
            try readConnection(value)
        } else if name.equals("upgrade") {
            upgrade = value
        } else if name.equals("te") {
            acceptsTrailers = value.equals("trailers")
        } else if isRequest, name.equals("host") {
            guard host == nil else { throw Refusal(400, "repeated Host") }
            host = value
        } else if isRequest, name.equals("expect") {
            guard value.equals("100-continue") else { throw Refusal(417, "unknown expectation") }
            expectsContinue = true
        } else if isRequest, name.equals("martlet-guarded-path") {
            guardedPath = value
        } else if !name.equals("keep-alive"), !name.equals("proxy-connection") {
            if isRequest { return !Self.isReserved(name) }
            hasDate = hasDate || name.equals("date")
            hasServer = hasServer || name.equals("server")
            return true
        }
        return false
    }

    /// Fields that a backend trusts to come from the proxy. CGI reads `_` and `-` alike.
    private static func isReserved(_ name: ByteWindow) -> Bool {
        func fold(_ byte: UInt8) -> UInt8 {
            byte == UInt8(ascii: "_") ? UInt8(ascii: "-") : byte.lowered
        }
        func names(_ text: StaticString) -> Bool { name.equals(text, folding: fold) }
        func starts(_ text: StaticString) -> Bool {
            name.count >= text.utf8CodeUnitCount
                && name.part(to: text.utf8CodeUnitCount).equals(text, folding: fold)
        }
        if name[0].lowered != UInt8(ascii: "x") {
            return names("forwarded") || names("proxy") || starts("ssl-client-")
        }
        return names("x-forwarded-for") || names("x-forwarded-host") || names("x-forwarded-port")
            || names("x-forwarded-proto") || names("x-forwarded-scheme") || names("x-real-ip")
            || names("x-forwarded-client-cert") || starts("x-forwarded-tls-client-cert")
            || starts("x-ssl-client-")
    }

    private mutating func readConnection(_ value: ByteWindow) throws {
        var rest = value
        while !rest.isEmpty {
            let option = rest.take(until: UInt8(ascii: ",")).trimmed
            if option.equals("keep-alive") {
                saysKeepAlive = true
            } else if option.equals("close") {
                saysClose = true
            } else if option.equals("upgrade") {
                saysUpgrade = true
            } else if hopNames.count < Self.connectionOptionsMax {
                hopNames.append(option)
            } else {
                throw Refusal(400, "too many Connection options")
            }
        }
    }

    private func removeHopFields(from text: inout HeadWriter, after start: Int) {
        let names = Set(hopNames.map { $0.string.lowercased() })
        var fields: ByteBuffer = text.take(from: start)
        fields.removeFields(where: names.contains)
        text.write(fields)
    }
}

extension ByteBuffer {
    /// `isRemoved` gets each field's name in lower case.
    package mutating func removeFields(where isRemoved: (String) -> Bool) {
        let copied = self
        moveWriterIndex(to: 0)
        copied.withWindow { window in
            var rest: ByteWindow = window
            while !rest.isEmpty {
                let line = rest.takeLine()
                let name = line.part(to: line.find(.colon)).string.lowercased()
                if !isRemoved(name) { writeLine(line) }
            }
        }
    }

    /// Removes the fields with these lower-case names, reading `_` and `-` alike as CGI does.
    package mutating func removeFields(alike names: some Sequence<String>) {
        func folded(_ name: String) -> [UInt8] {
            name.utf8.map { $0 == UInt8(ascii: "_") ? UInt8(ascii: "-") : $0 }
        }
        let removed = Set(names.map(folded))
        if !removed.isEmpty { removeFields { removed.contains(folded($0)) } }
    }

    /// For a head without its empty line.
    package mutating func apply(_ changes: HeaderChanges) {
        if !changes.removed.isEmpty { removeFields(where: changes.removed.contains) }
        writeFields(changes.added)
    }

    mutating func writeLine(_ line: ByteWindow) {
        write(line)
        writeStaticString("\r\n")
    }

    /// The HTTP/2 layer or `FieldSection` must have checked the fields.
    package mutating func writeFields(_ headers: HTTPHeaders) {
        for field in headers { writeString("\(field.name): \(field.value)\r\n") }
    }

    /// Looks for the empty line that ends a head or trailers, and moves `position` past what it has
    /// read. No empty line may end before `position`.
    package func findSectionEnd(from position: inout Int) -> Bool {
        withWindow { window in
            while let offset = window.part(from: position).find(.lineFeed) {
                var end: Int = position + offset
                position = end + 1
                if end > 0, window[end - 1] == .carriageReturn { end -= 1 }
                if end == 0 || window[end - 1] == .lineFeed { return true }
            }
            position = window.count
            return false
        }
    }
}

extension HTTPHeaders {
    /// Checks the trailers of a body, and reads those that a proxy passes on.
    package init(trailers section: ByteBuffer) throws {
        let text: ByteBuffer = try section.withWindow { lines in
            try HeadWriter.rewriting(lines) { text in
                _ = try FieldSection(lines, isRequest: false, copyingTo: &text)
                return text.text
            }
        }
        self = text.withWindow { HTTPHeaders(lines: $0) }
    }

    /// Reads checked field lines.
    package init(lines: ByteWindow) {
        self.init()
        var rest = lines
        while case var line = rest.takeLine(), !line.isEmpty {
            let name = line.take(until: .colon)
            add(name.string, line.trimmed.string)
        }
    }
}
