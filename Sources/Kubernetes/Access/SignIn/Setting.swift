import Basics
import CEL
import Documents
import Host

/// A value in a configuration file, with its place for error messages. It may be absent.
struct Setting {
    let json: JSON?
    let path: String

    init(_ json: JSON?, path: String = "") {
        self.json = json?.isNull == true ? nil : json
        self.path = path
    }

    init(parsing bytes: Bytes) throws(ConfigurationError) {
        do { self.init(try ConfigDocument.parse(bytes)) } catch {
            throw ConfigurationError("\(error)")
        }
    }

    static func read(_ path: String) throws(ConfigurationError) -> Bytes {
        do { return try Files.read(path) } catch { throw ConfigurationError("\(error)") }
    }

    static func readText(_ path: String) throws(ConfigurationError) -> String {
        let bytes: Bytes = try read(path)
        do { return try UserFile.text(bytes) } catch {
            throw ConfigurationError("\(path): \(error)")
        }
    }

    var exists: Bool { json != nil }

    subscript(key: String) -> Setting {
        Setting(json?[key], path: path.isEmpty ? key : "\(path).\(key)")
    }

    func fault(_ text: String) -> ConfigurationError {
        ConfigurationError(path.isEmpty ? text : "\(path) \(text)")
    }

    /// Throws unless it is absent or an object with no other fields.
    func allow(_ keys: String...) throws(ConfigurationError) { try allow(keys) }

    func allow(_ keys: [String]) throws(ConfigurationError) {
        guard let json else { return }
        guard let object = json.objectValue else { throw fault("must be an object") }
        if let other = object.keys.first(where: { !keys.contains($0) }) {
            throw self[other].fault("is not a supported field")
        }
    }

    func expect(kind: String) throws(ConfigurationError) {
        let group: String = "apiserver.config.k8s.io/"
        let version: String = try self["apiVersion"].text()
        guard try self["kind"].text() == kind,
            ["v1", "v1beta1", "v1alpha1"].contains(where: { group + $0 == version })
        else { throw ConfigurationError("expected an \(kind) of \(group)v1") }
    }

    /// Empty if absent.
    func text() throws(ConfigurationError) -> String {
        guard let json else { return "" }
        guard let text = json.stringValue else { throw fault("must be a string") }
        return text
    }

    func requiredText() throws(ConfigurationError) -> String {
        let text: String = try text()
        guard !text.isEmpty else { throw fault("is required") }
        return text
    }

    func choice(_ choices: String...) throws(ConfigurationError) -> String {
        let text: String = try text()
        guard choices.contains(text) else {
            throw fault("must be " + choices.filter { !$0.isEmpty }.joined(separator: " or "))
        }
        return text
    }

    func flag() throws(ConfigurationError) -> Bool? {
        guard let json else { return nil }
        guard let value = json.boolValue else { throw fault("must be true or false") }
        return value
    }

    func list(countMax: Int = .max) throws(ConfigurationError) -> [Setting] {
        guard let json else { return [] }
        guard let items = json.arrayValue else { throw fault("must be a list") }
        guard items.count <= countMax else { throw fault("may have at most \(countMax) items") }
        return items.enumerated().map { Setting($1, path: "\(path)[\($0)]") }
    }

    /// A duration such as `1m30s`.
    func milliseconds() throws(ConfigurationError) -> UInt64? {
        guard exists else { return nil }
        let program: CELProgram? = try? CELEnvironment(variables: ["text": .string])
            .compile("duration(text)")
        let text: CELValue = .string(try text())
        guard case .duration(let nanoseconds)? = try? program?.evaluate(["text": text]),
            let value = UInt64(exactly: nanoseconds)
        else { throw fault("must be a duration such as 30s") }
        return value / 1_000_000
    }

    func expression(
        of variable: String, _ type: CELType, isCondition: Bool = false
    ) throws(ConfigurationError) -> CELProgram {
        let source: String = try requiredText()
        let program: CELProgram
        do {
            program = try CELEnvironment(variables: [variable: type]).compile(source)
        } catch {
            throw fault("does not compile: \(error)")
        }
        guard !isCondition || [.bool, .dyn].contains(program.resultType) else {
            throw fault("must evaluate to a bool")
        }
        return program
    }
}
