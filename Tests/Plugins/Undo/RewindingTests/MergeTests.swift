import Basics
import Documents
import Kinds
import Objects
import Rewinding
import Testing

struct MergeTests {
    /// A Deployment with this pod spec.
    private func web(_ spec: String) throws -> Object {
        try make(
            .deployment, "web",
            """
            spec:
              selector: {matchLabels: {app: web}}
              template: {metadata: {labels: {app: web}}, spec: {\(spec)}}
            """)
    }

    private func undo(_ then: Object, _ end: Object, now: Object) throws -> (Object, String) {
        let outcome = try decide([Subject(action: then, end, now: now)], then: [then], now: [now])
        return (outcome.writes.first?.object ?? now, outcome.text)
    }

    /// Before, after, now and the result, as fields of one container.
    @Test(arguments: [
        [
            "env: [{name: A, value: a}]", "env: [{name: A, value: b}]",
            "env: [{name: B}, {name: A, value: b}]", "env: [{name: B}, {name: A, value: a}]",
        ],
        ["", "env: [{name: A}]", "env: [{name: A}, {name: B}]", "env: [{name: B}]"],
        [
            "env: [{name: A}, {name: B}]", "env: [{name: B}]", "tty: true",
            "tty: true, env: [{name: A}]",
        ],
        [
            "env: [{name: A}, {name: B}]", "env: [{name: B}, {name: A}]",
            "env: [{name: B}, {name: A}, {name: C}]", "env: [{name: A}, {name: B}, {name: C}]",
        ],
        [
            "args: [--level=info]", "args: [--level=debug]", "args: [--fast, --level=debug]",
            "args: [--fast, --level=info]",
        ],
        ["args: [a, b, c]", "args: [a, c]", "args: [a, c, d]", "args: [a, b, c, d]"],
        [
            "ports: [{containerPort: 80}]", "ports: [{containerPort: 81}]",
            "ports: [{containerPort: 81}, {containerPort: 9}]",
            "ports: [{containerPort: 80}, {containerPort: 9}]",
        ],
    ])
    func laterWorkStays(versions: [String]) throws {
        let all = try versions.map { try web("containers: [{name: main, image: a, \($0)}]") }
        let (result, text) = try undo(all[0], all[1], now: all[2])
        #expect(result.spec == all[3].spec)
        #expect(text == "")
    }

    @Test func aLaterSidecarStays() throws {
        let side = "{name: side, image: s}"
        let (result, text) = try undo(
            web("containers: [{name: main, image: a}]"),
            web("containers: [{name: main, image: b}]"),
            now: web("containers: [\(side), {name: main, image: b}]"))
        #expect(try result.spec == web("containers: [\(side), {name: main, image: a}]").spec)
        #expect(text == "")
    }

    @Test func aLaterRuleOfARoleStays() throws {
        func role(_ resources: String...) throws -> Object {
            let rules = resources.map { "{apiGroups: [''], verbs: [get], resources: [\($0)]}" }
            return try make(.role, "r", "rules: [\(rules.joined(separator: ", "))]")
        }
        let (result, _) = try undo(
            role("pods"), role("pods", "secrets"), now: role("pods", "secrets", "services"))
        #expect(try result.json["rules"] == role("pods", "services").json["rules"])
    }

    @Test func aRightDoesNotMoveToAnotherResource() throws {
        let all = try [("pods", "get, delete"), ("pods", "get"), ("secrets", "get")].map {
            try make(.role, "r", "rules: [{apiGroups: [''], resources: [\($0)], verbs: [\($1)]}]")
        }
        let (result, text) = try undo(all[0], all[1], now: all[2])
        #expect(result == all[2] && text.contains("keeps rules[0]"))
    }

    @Test func aLaterHostIsNotTakenForARemovedOne() throws {
        let all = try ["", ", {host: b.test}", ", {host: c.test}"].map {
            try make(.ingress, "i", "spec: {rules: [{host: a.test}\($0)]}")
        }
        #expect(try undo(all[0], all[1], now: all[2]).0 == all[2])
    }

    /// The change adds `b` to `a`, and a later one removes `a`.
    @Test(arguments: [
        [
            "podSelector: {}, ingress: [{from: [ITEMS]}]", "{ipBlock: {cidr: 10.0.0.0/8}}",
            "{ipBlock: {cidr: 11.0.0.0/8}}",
        ],
        ["podSelector: {}, ingress: [{ports: [ITEMS]}]", "{port: 80}", "{port: 81}"],
        ["podSelector: {matchLabels: {ITEMS}}", "a: x", "b: x"],
    ])
    func aMergeDoesNotOpenAPolicy(parts: [String]) throws {
        let all = try [parts[1], "\(parts[1]), \(parts[2])", parts[2]].map {
            try make(.networkPolicy, "p", "spec: {\(parts[0].replacing("ITEMS", with: $0))}")
        }
        let (result, text) = try undo(all[0], all[1], now: all[2])
        #expect(result == all[2] && text.contains("cannot be merged safely"))
    }

    @Test(arguments: [
        [
            "", "livenessProbe: {tcpSocket: {port: 1}}",
            "livenessProbe: {tcpSocket: {port: 1}, initialDelaySeconds: 5}",
        ],
        [
            "livenessProbe: {httpGet: {port: 1}}", "livenessProbe: {tcpSocket: {port: 1}}",
            "livenessProbe: {exec: {command: [a]}}",
        ],
    ])
    func aRecordThatWouldBeInvalidGoesBackWhole(versions: [String]) throws {
        let all = try zip(versions, ["a", "a", "later"]).map {
            try web("containers: [{name: main, image: \($1), \($0)}]")
        }
        let (result, text) = try undo(all[0], all[1], now: all[2])
        let expected = try web("containers: [{name: main, image: later, \(versions[0])}]")
        #expect(result.spec == expected.spec && text.contains("livenessProbe is overwritten"))
    }

    @Test func aTrueConflictIsNamed() throws {
        let all = try ["a", "b", "c"].map { try web("containers: [{name: main, image: \($0)}]") }
        let (result, text) = try undo(all[0], all[1], now: all[2])
        #expect(result.spec == all[0].spec)
        #expect(text.contains("a later change of spec.template.spec.containers[main].image is"))
    }

    @Test func whatWasRemovedLaterStaysRemoved() throws {
        let all = try [", {name: side, image: a}", ", {name: side, image: b}", ""].map {
            try web("containers: [{name: main, image: m}\($0)]")
        }
        let (result, text) = try undo(all[0], all[1], now: all[2])
        #expect(result == all[2])
        #expect(text.contains("stays without spec.template.spec.containers[side]"))
    }

    @Test func onlyTheEntriesOfTheEditReturnToAnEmptiedMap() throws {
        let all = try ["data: {a: x, b: x}", "data: {a: x}", "{}"].map {
            try make(.configMap, "c", $0)
        }
        #expect(try undo(all[0], all[1], now: all[2]).0.json["data"] == ["b": "x"])
    }
}
