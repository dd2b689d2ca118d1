import Basics
import CEL
import Documents
import Testing

private let object: JSON = ["spec": ["replicas": 3, "names": ["b", "a"], "empty": .null]]

private func evaluate(_ source: String) throws -> CELValue {
    var environment = CELEnvironment(variables: ["object": .dyn, "authorizer": .authorizer])
    environment.allowMutationTypes()
    environment.allowsBindings = true
    let authorizer = CELValue.authorizer {
        CELAccessDecision(isAllowed: $0.verb == "get", reason: $0.path ?? $0.resource + $0.name)
    }
    let program = try environment.compile(source)
    _ = program.estimatedCost()
    return try program.evaluate(["object": CELValue(object), "authorizer": authorizer])
}

private func failure(_ source: String) -> String {
    do { return "succeeded with \(try evaluate(source).typeName)" } catch { return "\(error)" }
}

private let truths: [String] = [
    "1 + 2 * 3 - 8 / 2 % 3 == 6 && -9223372036854775808 < 1u && dyn(1) == 1.0",
    "1 / 0 == 1 || true", "![0, 1].all(x, 1 / x > 1)",
    #"'\u00e9' != 'e\u0301' && size('e\u0301') == 2 && b'\377' > bytes(r'''\n''')"#,
    "has(object.spec.replicas) && !has(object.status) && object.spec.empty == null",
    "object.?status.ready.orValue(7) == 7 && object.spec.names[?2] == optional.none()",
    "[?optional.of(1).optMap(x, x + 1), ?optional.ofNonZeroValue(0)] == [2]",
    "object.spec.names.sort() == ['a', 'b'] && !object.spec.names.isSorted()",
    "[1, 2, 3].map(x, x > 1, x * 2).sum() == 10 && [1, 2].exists_one(x, x == 2)",
    "{'a': 1}.transformMapEntry(k, v, {v: k}) == {1: 'a'} && [5].all(i, v, i + v == 5)",
    "[[2, 1], [2]].flatten().distinct().reverse() == lists.range(4).slice(1, 3)",
    "['bb', 'c'].sortBy(x, size(x)).first().value() == 'c' && [1.5, 2.5].max() == 2.5",
    "sets.equivalent([1, 2, 2], [2, 1]) && !sets.intersects([1], [2])",
    "['', 'a', 'aab', 'aaab'].all(x, 'aaab'.contains(x)) && ''.contains('')",
    "['ba', 'aaaa', 'aaabb'].all(x, !'aaab'.contains(x))",
    "cel.bind(x, '0123456789abcdefg', (x+x+x).contains(x+x) && !(x+'a'+x).contains(x+x))",
    "'aaab'.indexOf('aab') == 1 && 'abab'.lastIndexOf('ab', 1) == 0",
    "'ab'.replace('', '-') == '-a-b-' && 'ab'.replace('', '-', 2) == '-a-b'",
    "' A,b,c '.trim().lowerAscii().split(',', 2).join('+') == 'a+b,c'",
    #"'%s %d %.1f %x'.format([['a'], 2, 0.25, 255]) == '["a"] 2 0.2 ff'"#,
    "'a1b22'.findAll('[0-9]*') == ['', '1', '22'] && 'a1'.find('[0-9]') == '1'",
    "string(timestamp('2024-02-28T23:00:00.5-01:00') + duration('1h')) == '2024-02-29T01:00:00.5Z'",
    "timestamp(0).getHours('Asia/Tokyo') == 9 && timestamp(-1).getDayOfWeek() == 3",
    "url('https://u@[::1]:80/a b').getHostname() == '::1' && !isURL('../a')",
    "url('/a b').getEscapedPath() == '/a%20b' && url('/?k=a&k=%62').getQuery().k == ['a', 'b']",
    "url('https://u:%41@a/b#c?d=e').getEscapedPath() == '/b' && isURL('https://[fe80::1%25e]')",
    "['a#b', 'a/#%z', 'a%20b', 'a%', 'u ser@a', '%@a', '#%b$#@'].all(x, !isURL('http://' + x))",
    "!quantity('99999999999999999999G').isInteger() && quantity('-1E').isInteger()",
    "cidr('10.0.0.1/8').containsIP('10.2.3.4') && !isIP('010.0.0.1') && ip('::1').isLoopback()",
    "quantity('1Ki').sub(24) == quantity('1k') && !quantity('1500m').isInteger()",
    "quantity('1k').isLessThan(quantity('1Ki')) && quantity('2').compareTo(quantity('1')) == 1",
    "semver('1.0.0-2').isLessThan(semver('1.0.0-a')) && semver('v01.2', true).minor() == 2",
    "semver('1.0.0+x').compareTo(semver('1.0.0-rc.1')) == 1 && !isSemver('1.02.0')",
    "format.dns1123Label().validate('a-').hasValue() && !format.named('x').hasValue()",
    "!format.dns1123LabelPrefix().validate('a-').hasValue()",
    "authorizer.group('').resource('pods').name('a').check('get').reason() == 'podsa'",
    "!authorizer.serviceAccount('a', 'b').path('/healthz').check('put').allowed()",
    "jsonpatch.escapeKey('a/~b') == 'a~1~0b'", "cel.bind(x, 1 + 1, x * x) == 4",
]

@Suite struct LanguageTests {
    @Test(arguments: truths) func holds(source: String) throws {
        #expect(try evaluate(source) == .bool(true))
    }

    @Test(arguments: [
        ("1 +", "Syntax error"), ("'a", "unterminated"), ("x", "undeclared reference to 'x'"),
        ("[1, 'a']", "expected type 'int'"), ("'a'.matches('(')", "invalid matches argument"),
        ("duration('1x')", "invalid duration argument"), ("JSONPatch{a: 1}", "undefined field"),
        ("9223372036854775807 + 1", "overflow"), ("object.status", "no such key: status"),
        ("[1][1]", "out of bounds"), ("object.spec + 1", "no such overload"),
        ("[1, 2, 3].all(x, authorizer.path('/').check('get').allowed()) || true", "cost limit"),
    ]) func fails(source: String, message: String) {
        #expect(failure(source).contains(message))
    }

    @Test func errorsPointAtTheirCause() {
        let expected = """
            ERROR: <input>:2:3: found no matching overload for '_>_' applied to '(int, string)'
             | 1 > '1'
             | ..^
            """
        #expect(failure("true &&\n1 > '1'") == expected)
    }

    @Test func depthAndSizeAreLimited() throws {
        for piece in ["(", "[", "{1:", "f(", "a.", "1+", "a?b:"] {
            #expect(failure(String(repeating: piece, count: 999) + "a").contains("recursion limit"))
        }
        let nested =
            String(repeating: "dyn(", count: 240) + "1" + String(repeating: ")", count: 240)
        #expect(try evaluate(nested) == .int(1))
        #expect(try evaluate(String(repeating: "false || ", count: 999) + "true") == .bool(true))
        let doubling = "[1]" + String(repeating: ".map(x, [x, x])", count: 60)
        #expect(failure(doubling).contains("too large"))
    }

    @Test func constructedObjectsBecomeJSON() throws {
        let value = try evaluate("Object{spec: Object.spec{replicas: object.spec.replicas + 1}}")
        #expect(value.typeName == "Object")
        #expect(try value.json() == ["spec": ["replicas": 4]])
    }

    @Test func variablesAreReadOnDemand() throws {
        let environment = CELEnvironment(variables: ["v.a": .bool, "v.b": .bool])
        var cost: UInt64 = 0
        var read: [String] = []
        _ = try environment.compile("v.a || v.b").evaluate(cost: &cost) {
            read.append($0)
            return .bool(true)
        }
        #expect(read == ["v.a"])
        #expect(cost == 1)
    }

    @Test func damagedExpressionsFailCleanly() {
        var random = SeededRandom(seed: 1)
        let pieces = ["", "-", "9223372036854775807", "'", "\\", ".", "?", "é", "0", "%", ")"]
        var failures = 0
        for _ in 0..<500 {
            var source = truths[random.below(truths.count)].map { String($0) }
            source[random.below(source.count)] = pieces[random.below(pieces.count)]
            if (try? evaluate(source.joined())) == nil { failures += 1 }
        }
        #expect((100..<500).contains(failures))
    }

    @Test(arguments: [
        ("date", "2024-02-29", "2023-02-29"), ("duration", "3 days", "3"),
        ("date-time", "2024-01-01t00:00:00z", "2024-01-01T00:00:00"), ("email", "a@b.c", "a b@c"),
        ("hostname", "a.example", "-a"), ("mac", "00:11:22:33:44:55", "00:11"),
        ("isbn", "0321751043", "0321751044"), ("isbn13", "978-0321751041", "978-0321751042"),
        ("creditcard", "4111 1111 1111 1111", "4111 1111 1111 1112"),
        ("uuid4", "00000000-0000-4000-8000-000000000000", "00000000-0000-3000-8000-000000000000"),
    ]) func stringFormats(name: String, valid: String, invalid: String) throws {
        let format = try #require(StringFormat(name))
        #expect(format.accepts(valid))
        #expect(!format.accepts(invalid))
    }
}
