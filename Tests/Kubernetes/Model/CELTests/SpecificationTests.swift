import CEL
import FoundationEssentials
import Testing

private let folder = ProcessInfo.processInfo.environment["MARTLET_TEST_CEL_FOLDER"]

/// The conformance cases of google/cel-spec.
@Suite struct SpecificationTests {
    /// Cases where Kubernetes' CEL differs from the specification. They must fail.
    static let differences: Set<String> = [
        // IPv4-mapped addresses are rejected in every notation.
        "ipv4/ipv4_equals_ipv6", "ipv4/ipv4_not_equals_ipv6",
        // Version 2 of the strings library has no `reverse`, takes only integers for %d, and
        // prints lists and maps as source.
        "reverse/empty", "reverse/single_character", "reverse/multiple",
        "format/NaN support for decimal", "format/positive infinity support for decimal",
        "format/negative infinity support for decimal", "format/list support for string",
        "format/map support for string", "format/map support (all key types)",
        "format/dyntype NaN/infinity support", "format/dyntype support for lists",
        "format/dyntype support for maps",
    ]

    @Test(.enabled(if: folder != nil, "MARTLET_TEST_CEL_FOLDER is not set")) func cases() throws {
        let folder = try #require(folder)
        var passed = 0
        var skipped = 0
        for file in try FileManager.default.contentsOfDirectory(atPath: folder) {
            let source = try String(contentsOfFile: "\(folder)/\(file)", encoding: .utf8)
            for section in try TextProto.parse(source).all("section") {
                for test in section.all("test") {
                    if needsMessages(test) {
                        skipped += 1
                        continue
                    }
                    let name = "\(section["name"]?.text ?? "")/\(test["name"]?.text ?? "")"
                    let failure = try run(test)
                    if failure == nil { passed += 1 }
                    if (failure != nil) != Self.differences.contains(name) {
                        Issue.record("\(name): \(test["expr"]?.text ?? ""): \(failure ?? "passes")")
                    }
                }
            }
        }
        print("\(passed) passed, \(Self.differences.count) differ, \(skipped) need messages")
        #expect(passed > 0)
    }

    private func needsMessages(_ test: TextProto) -> Bool {
        test.fields.contains { name, value in
            if name == "expr" {
                return value.text.contains("TestAllTypes")
                    || (value.text.contains("google.protobuf") && value.text.contains("{"))
            }
            return name == "object_value" || name == "container" || needsMessages(value)
        }
    }

    private func run(_ test: TextProto) throws -> String? {
        var environment = CELEnvironment()
        environment.checking = test["disable_check"]?.text == "true" ? .disabled : .standard
        var bindings: [String: CELValue] = [:]
        for binding in test.all("bindings") {
            bindings[binding["key"]?.text ?? ""] = try value(binding["value"]?["value"])
        }
        environment.variables = bindings.mapValues { _ in .dyn }
        let expected = test["eval_error"] == nil ? try value(test["value"]) : nil
        do {
            let found = try environment.compile(test["expr"]?.text ?? "").evaluate(bindings)
            if case .double(let number) = found, case .double(let other)? = expected, other.isNaN {
                return number.isNaN ? nil : "\(number)"
            }
            return found == expected && found.typeName == expected?.typeName ? nil : "\(found)"
        } catch {
            return expected == nil ? nil : "\(error)"
        }
    }

    private func value(_ message: TextProto?) throws -> CELValue {
        guard let (kind, content) = message?.fields.first else { return .bool(true) }
        switch kind {
        case "bool_value": return .bool(content.text == "true")
        case "int64_value": return .int(try #require(Int64(content.text)))
        case "uint64_value": return .uint(try #require(UInt64(content.text)))
        case "double_value": return .double(try #require(Double(content.text)))
        case "string_value": return .string(content.text)
        case "bytes_value": return .bytes(content.bytes)
        case "type_value": return .type(content.text)
        case "list_value": return CELValue(list: try content.all("values").map(value))
        case "map_value":
            let entries: [CELMap.Entry] = try content.all("entries").map {
                (key: try value($0["key"]), value: try value($0["value"]))
            }
            return .map(try CELMap(entries))
        default: return .null
        }
    }
}
