import CEL
import CustomSchemas
import Documents
import Objects
import Testing

private func yaml(_ text: String) throws -> JSON {
    try YAML.parse(Array(text.replacing("x-", with: "x-kubernetes-").utf8))
}

/// A root schema with the one property `a`. `x-` abbreviates `x-kubernetes-`.
private func root(_ property: String) throws -> JSON {
    ["type": "object", "properties": ["a": try yaml("{\(property)}")]]
}

private func errors(_ schema: String, _ value: String, old: String? = nil) throws -> String {
    let earlier: JSON? = try old.map { ["a": try yaml($0)] }
    return SchemaNode(root: try root(schema)).validate(["a": try yaml(value)], old: earlier)
        .map(\.description).joined(separator: "\n")
}

private func definitionErrors(_ schema: String) throws -> String {
    let json = try root(schema)
    return ValidatedField.errors(in: json) {
        SchemaNode(root: json).checkDefinition($0, hasStatus: false)
    }.map(\.description).joined(separator: "\n")
}

@Suite struct SchemaTests {
    @Test(arguments: ["anyOf", "oneOf"]) func nestedAlternatives(keyword: String) throws {
        var schema: String = "enum: [a]"
        for _ in 0..<40 { schema = "\(keyword): [{\(schema)}]" }
        let found: String = try errors("type: string, " + schema, "b")
        #expect(found.contains("(\(keyword))"))
    }

    @Test(arguments: [
        ["type: integer", "1", "1.5", "must be of type integer"],
        ["x-int-or-string: true", "a", "true", "integer,string"],
        ["type: number, multipleOf: 0.1", "0.3", "0.35", "multiple of"],
        ["type: integer, maximum: 5, exclusiveMaximum: true", "4", "5", "less than 5"],
        ["type: string, maxLength: 2", "éé", "abc", "Too long"],
        ["type: string, pattern: '^a+$'", "aa", "ab", "should match"],
        ["type: string, not: {enum: [a]}", "b", "a", "(not)"],
        ["type: array, x-list-type: set, items: {type: string}", "[a]", "[a, a]", "a[1]: Dup"],
        [
            "type: string, format: duration, x-validations: [{rule: self.getHours() < 2}]", "1h",
            "1 day", "failed rule",
        ],
        [
            "type: integer, x-validations: [{rule: self < 2, messageExpression: string(-self)}]",
            "1", "2", "2: -2",
        ],
    ]) func values(row: [String]) throws {
        #expect(try definitionErrors(row[0]) == "")
        #expect(try errors(row[0], row[1]) == "")
        #expect(try errors(row[0], row[2], old: row[1]).contains(row[3]))
        #expect(try errors(row[0], row[2], old: row[2]) == "")
    }

    @Test(arguments: [
        ["type: array", "items: Required"], ["type: string, pattern: '('", "pattern: Invalid"],
        ["type: string, anyOf: [{type: string}]", "anyOf[0].type: Forbidden"],
        ["type: integer, default: a", "default: Invalid"], ["type: string, $ref: a", "Forbidden"],
        ["type: object, default: {b: 1}", "unknown fields"],
        ["type: object, x-validations: [{rule: has(self.b)}]", "undefined field 'b'"],
        ["type: string, x-validations: [{rule: self}]", "must evaluate to a bool"],
        ["type: array, items: {type: boolean, x-validations: [{rule: oldSelf}]}", "oldSelf"],
    ]) func badDefinitions(row: [String]) throws {
        #expect(try definitionErrors(row[0]).contains(row[1]))
    }

    @Test func costIsEstimatedFromLimitsAndEnforced() throws {
        let schema = """
            type: array, items: {type: integer},
            x-validations: [{rule: 'sets.contains(self, self)'}]
            """
        #expect(try definitionErrors(schema).contains("exceeds budget"))
        #expect(try definitionErrors(schema + ", maxItems: 2000") == "")
        #expect(try errors(schema, "\(Array(0...1000))").contains("call cost exceeds limit"))
    }

    /// kube-apiserver accepts each rule on a list of this many items.
    @Test(arguments: [
        ("isURL(self.s)", 1_000_000), ("matches(self.s, '^[a-z]+$')", 1_000_000),
        ("self.s.split('.').all(x, x.matches('^[a-z]+$'))", 1000),
        ("[self.s, self.s].all(x, x.contains(x))", 100_000),
        ("self.s.split('.')[0].matches('^[a-z]+$')", 100_000),
        ("self.?o.s.hasValue()", 3_000_000), ("self.d.indexOf(1) == 0", 100_000),
    ]) func estimatesDoNotExceedThoseOfKubernetes(rule: String, count: Int) throws {
        let schema: String = """
            type: array, maxItems: \(count), items: {type: object, properties: {
            s: {type: string, maxLength: 100}, o: {type: object, properties: {s: {type: string}}},
            d: {type: array, maxItems: 20, items: {x-int-or-string: true}}},
            x-validations: [{rule: "\(rule)"}]}
            """
        #expect(try definitionErrors(schema) == "")
    }

    @Test(arguments: ["{}", "{type: string}", "{type: object}"])
    func listKeysAreCheckedOnlyInObjects(items: String) throws {
        let found: String = try definitionErrors(
            "type: array, x-list-type: map, x-list-map-keys: [k, k], items: \(items)")
        let isObject: Bool = items.contains("object")
        #expect(found.contains("items.type") != isObject)
        #expect(found.contains("names of item properties") == isObject)
        #expect(found.contains("duplicate entries") == isObject)
    }

    @Test func transitionRulesFollowListKeys() throws {
        let schema = """
            type: array, x-list-type: map, x-list-map-keys: [k], items: {type: object, properties:
            {k: {type: string}, v: {type: integer, x-validations: [{rule: self >= oldSelf}]}}}
            """
        let old = "[{k: a, v: 5}]"
        #expect(try errors(schema, "[{k: b, v: 1}, {k: a, v: 6}]", old: old) == "")
        #expect(try errors(schema, "[{k: b, v: 9}, {k: a, v: 4}]", old: old).hasPrefix("a[1].v:"))
    }

    @Test func pruningAndDefaults() throws {
        let schema = """
            type: object, properties: {kept: {type: string, nullable: true, default: d},
            dropped: {type: string}, free: {x-preserve-unknown-fields: true},
            outer: {type: object, default: {}, properties: {inner: {type: integer, default: 1}}}}
            """
        let node = SchemaNode(root: try root(schema))
        var json = try yaml("{metadata: {z: 1}, a: {kept: ~, dropped: ~, free: {q: ~}, z: 1}}")
        #expect(try node.prune(&json, isPartial: false) == ["a.z", "metadata.z"])
        node.applyDefaults(&json)
        #expect(try json["a"] == yaml("{kept: ~, free: {q: ~}, outer: {inner: 1}}"))
    }

    @Test(arguments: [
        ".c[1].v", ".c[-1].v", ".c[1:].v", #".c[?(@.t=="b")].v"#, ".c[?(@.v > 1)].v", #".a\.b"#,
        "['a.b']", "..w", ".c[*].w",
    ]) func paths(text: String) throws {
        let json = try yaml("{a.b: 2, c: [{t: a, v: 1}, {t: b, v: 2, w: 2}]}")
        #expect(JSONPath(text)?.first(in: json) == 2)
        #expect(JSONPath(text + "[") == nil)
    }

    @Test func keywordsAndRulesShareTheBudgetForPatterns() throws {
        let json = try root(
            "type: string, maxLength: 9, pattern: 'a{600}', "
                + "x-validations: [{rule: \"self.matches('b{600}')\"}]")
        for (limit, isRefused) in [(1000, true), (2000, false)] {
            let found = ValidatedField.errors(in: json) {
                SchemaNode(root: json, patterns: PatternPool(instructionsMax: limit))
                    .checkDefinition($0, hasStatus: false)
            }
            #expect("\(found)".contains("more than 1000 instructions") == isRefused)
            #expect(found.isEmpty != isRefused)
        }
    }

    @Test func aPatternFromTheObjectIsCharged() throws {
        let schema = "type: array, items: {type: string}, x-validations: [{rule: \"RULE\"}]"
            .replacing("RULE", with: "self.all(p, !'1'.matches(p))")
        #expect(try errors(schema, "[a, b]").isEmpty)
        let environment = CELEnvironment(variables: ["p": .string])
        var cost: UInt64 = 0
        _ = try environment.compile("'1'.matches(p)").evaluate(cost: &cost) { _ in
            .string("(abcdefghij){1000}")
        }
        #expect(cost > 1000)
    }

    @Test func alternativesAndEnumerationsAreBounded() throws {
        let names = (0..<2000).map { "name\($0)" }.joined(separator: ", ")
        let enumeration = "type: string, enum: [\(names)]"
        #expect(try errors(enumeration, "name1999").isEmpty)
        #expect((4096..<5000).contains(try errors(enumeration, "other").utf8.count))
        let all = Array(repeating: "{minLength: 1}", count: 400).joined(separator: ", ")
        let long = String(repeating: "x", count: 1 << 20)
        #expect(try errors("type: string, allOf: [\(all)]", long).contains("5000000 steps"))
    }
}
