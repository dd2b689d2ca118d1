import Documents
import Objects
import Testing

@Suite struct JSONPatchTests {
    private func apply(_ patch: String, _ document: String) throws -> JSON {
        try JSONPatch(try JSON.parse(patch)).apply(to: try JSON.parse(document))
    }

    @Test(arguments: [
        (#"[{"op":"add","path":"/a","value":1}]"#, #"{}"#, #"{"a":1}"#),
        (#"[{"op":"add","path":"/a/1","value":9}]"#, #"{"a":[1,2]}"#, #"{"a":[1,9,2]}"#),
        (#"[{"op":"add","path":"/a/-","value":9}]"#, #"{"a":[1,2]}"#, #"{"a":[1,2,9]}"#),
        (#"[{"op":"remove","path":"/a/0"}]"#, #"{"a":[1,2]}"#, #"{"a":[2]}"#),
        (#"[{"op":"replace","path":"/a~1b","value":2}]"#, #"{"a/b":1}"#, #"{"a/b":2}"#),
        (#"[{"op":"replace","path":"/a","value":2}]"#, #"{}"#, #"{"a":2}"#),
        (#"[{"op":"move","from":"/a","path":"/b"}]"#, #"{"a":1}"#, #"{"b":1}"#),
        (#"[{"op":"copy","from":"/a","path":"/b"}]"#, #"{"a":1}"#, #"{"a":1,"b":1}"#),
        (#"[{"op":"test","path":"/a","value":{"x":1}}]"#, #"{"a":{"x":1}}"#, #"{"a":{"x":1}}"#),
        (#"[{"op":"replace","path":"","value":{"z":1}}]"#, #"{"a":1}"#, #"{"z":1}"#),
    ])
    func changes(_ patch: String, _ before: String, _ after: String) throws {
        #expect(try apply(patch, before) == JSON.parse(after))
    }

    @Test(arguments: [
        (#"[{"op":"test","path":"/a","value":2}]"#, "testing value /a failed: test failed"),
        (
            #"[{"op":"remove","path":"/b"}]"#,
            "error in remove for path: '/b': Unable to remove nonexistent key: b: missing value"
        ),
        (
            #"[{"op":"replace","path":"/b/c","value":1}]"#,
            "replace operation does not apply: doc is missing key: /b/c: missing value"
        ),
        (
            #"[{"op":"add","path":"/b/c","value":1}]"#,
            "add operation does not apply: doc is missing path: \"/b/c\": missing value"
        ),
        (#"[{"op":"leap","path":"/a"}]"#, "Unexpected kind: leap"),
        (
            #"[{"op":"add","path":"/a"}]"#, "add operation does not apply: missing \"value\" field"
        ),
    ])
    func refusals(_ patch: String, _ message: String) throws {
        do {
            _ = try apply(patch, #"{"a":1}"#)
            Issue.record("applied")
        } catch let error as PatchError {
            #expect(error.message == message)
            #expect(error.kind == .inapplicable)
            #expect(error.isFailedTest == error.message.hasSuffix("test failed"))
        }
    }

    @Test func growthAndDepthAreLimited() {
        func failure(_ operations: [JSON], times: Int) -> PatchError? {
            let all: [JSON] = Array(Array(repeating: operations, count: times).joined())
            let document: JSON = ["x": [.string(String(repeating: "x", count: 1000))]]
            return #expect(throws: PatchError.self) {
                try JSONPatch(.array(all)).apply(to: document)
            }
        }
        let copy: JSON = ["op": "copy", "from": "/x", "path": "/x/-"]
        #expect(failure([copy], times: 24)?.message == "the patch copies more than 3145728 bytes")
        #expect(failure([copy], times: 10_001)?.kind == .tooLarge)
        let wrap: [JSON] = [
            ["op": "add", "path": "/y", "value": []], ["op": "move", "from": "/x", "path": "/y/0"],
            ["op": "move", "from": "/y", "path": "/x"],
        ]
        #expect(failure(wrap, times: 300)?.message == "the patched object exceeded max depth")
    }

    @Test func needsAList() {
        #expect(throws: PatchError.self) { try JSONPatch([:]) }
    }

    @Test func aFailureLeavesNothingBehind() throws {
        let patch = #"[{"op":"add","path":"/b","value":1},{"op":"remove","path":"/c"}]"#
        #expect(throws: PatchError.self) { try apply(patch, #"{"a":1}"#) }
    }
}

@Suite struct MergePatchTests {
    /// The examples of RFC 7386's appendix.
    @Test(arguments: [
        (#"{"a":"b"}"#, #"{"a":"c"}"#, #"{"a":"c"}"#),
        (#"{"a":"b"}"#, #"{"b":"c"}"#, #"{"a":"b","b":"c"}"#),
        (#"{"a":"b"}"#, #"{"a":null}"#, #"{}"#),
        (#"{"a":["b"]}"#, #"{"a":"c"}"#, #"{"a":"c"}"#),
        (#"{"a":"c"}"#, #"{"a":["b"]}"#, #"{"a":["b"]}"#),
        (#"{"a":{"b":"c"}}"#, #"{"a":{"b":"d","c":null}}"#, #"{"a":{"b":"d"}}"#),
        (#"{"a":[{"b":"c"}]}"#, #"{"a":[1]}"#, #"{"a":[1]}"#),
        (#"{}"#, #"{"a":{"bb":{"ccc":null}}}"#, #"{"a":{"bb":{}}}"#),
    ])
    func rfc(_ document: String, _ patch: String, _ result: String) throws {
        let merged = MergePatch.apply(try JSON.parse(patch), to: try JSON.parse(document))
        #expect(try merged == JSON.parse(result))
    }
}

@Suite struct StrategicMergePatchTests {
    private func apply(_ patch: String, _ document: String) throws -> JSON {
        try StrategicMergePatch.apply(
            try JSON.parse(patch), to: try JSON.parse(document),
            message: Schema.message("api.core.v1.PodSpec"))
    }

    private static let two =
        #"{"containers":[{"name":"a","image":"1"},{"name":"b","image":"1"}]}"#

    @Test(arguments: [
        (
            #"{"containers":[{"name":"b","image":"2"}]}"#,
            #"{"containers":[{"name":"a","image":"1"},{"name":"b","image":"2"}]}"#
        ),
        (
            #"{"containers":[{"name":"c","image":"1"}]}"#,
            #"{"containers":[{"name":"c","image":"1"},{"name":"a","image":"1"},"#
                + #"{"name":"b","image":"1"}]}"#
        ),
        (
            #"{"containers":[{"name":"a","$patch":"delete"}]}"#,
            #"{"containers":[{"name":"b","image":"1"}]}"#
        ),
        (
            #"{"containers":[{"$patch":"replace"},{"name":"z"}]}"#,
            #"{"containers":[{"name":"z"}]}"#
        ),
        (
            #"{"$setElementOrder/containers":[{"name":"b"},{"name":"a"}],"#
                + #""containers":[{"name":"b","image":"3"}]}"#,
            #"{"containers":[{"name":"b","image":"3"},{"name":"a","image":"1"}]}"#
        ),
        (#"{"containers":null}"#, #"{}"#),
        (
            #"{"nodeSelector":{"x":"y"}}"#,
            #"{"containers":[{"name":"a","image":"1"},{"name":"b","image":"1"}],"#
                + #""nodeSelector":{"x":"y"}}"#
        ),
    ])
    func containers(_ patch: String, _ result: String) throws {
        #expect(try apply(patch, Self.two) == JSON.parse(result))
    }

    @Test func atomicListsAreReplaced() throws {
        let result = try apply(
            #"{"containers":[{"name":"a","args":["x"]}]}"#,
            #"{"containers":[{"name":"a","args":["y","z"]}]}"#)
        #expect(try result == JSON.parse(#"{"containers":[{"name":"a","args":["x"]}]}"#))
    }

    @Test func retainedKeys() throws {
        let result = try apply(
            #"{"volumes":[{"name":"v","$retainKeys":["name","emptyDir"],"emptyDir":{}}]}"#,
            #"{"volumes":[{"name":"v","configMap":{"name":"c"}}]}"#)
        #expect(try result == JSON.parse(#"{"volumes":[{"name":"v","emptyDir":{}}]}"#))
    }

    @Test func retainedKeysMayDeleteOthers() throws {
        let result = try apply(
            #"{"volumes":[{"name":"v","$retainKeys":["name","secret"],"secret":{},"nfs":null}]}"#,
            #"{"volumes":[{"name":"v","nfs":{}}]}"#)
        #expect(try result == JSON.parse(#"{"volumes":[{"name":"v","secret":{}}]}"#))
    }

    @Test func itemsThatShareAMergeKeySurvive() throws {
        let udp: JSON = ["port": 53, "protocol": "UDP"]
        let tcp: JSON = ["port": 53, "protocol": "TCP"]
        let message = Schema.message("api.core.v1.ServiceSpec")
        let patch: JSON = [
            "$setElementOrder/ports": [["port": 53], ["port": 53], ["port": 2]],
            "ports": [["port": 2], ["port": 1, "$patch": "delete"]],
        ]
        let before: JSON = ["ports": [udp, tcp, ["port": 1]]]
        let after: JSON = ["ports": [udp, tcp, ["port": 2]]]
        #expect(try StrategicMergePatch.apply(patch, to: before, message: message) == after)
        #expect(try StrategicMergePatch.apply(after, to: [:], message: message) == after)
    }

    @Test func repeatedWorkIsLimited() {
        let name: JSON = .string(String(repeating: "x", count: 100_000))
        let edit: JSON = ["name": "c", "env": []]
        let error = #expect(throws: PatchError.self) {
            try StrategicMergePatch.apply(
                ["containers": .array(Array(repeating: edit, count: 100))],
                to: ["containers": [["name": "c", "env": [["name": name]]]]],
                message: Schema.message("api.core.v1.PodSpec"))
        }
        #expect(error?.message.hasPrefix("the patch revisits too much") == true)
    }

    @Test func replacedObject() throws {
        let result = try apply(
            #"{"securityContext":{"$patch":"replace","runAsUser":1}}"#,
            #"{"securityContext":{"runAsGroup":2}}"#)
        #expect(try result == JSON.parse(#"{"securityContext":{"runAsUser":1}}"#))
    }

    @Test func primitivesAreMergedAndDeleted() throws {
        let merged = try StrategicMergePatch.apply(
            try JSON.parse(
                #"{"$deleteFromPrimitiveList/finalizers":["a"],"finalizers":["c","b"]}"#),
            to: try JSON.parse(#"{"finalizers":["a","b"]}"#),
            message: Schema.message("apimachinery.pkg.apis.meta.v1.ObjectMeta"))
        #expect(merged["finalizers"] == ["c", "b"])
    }

    @Test(arguments: [
        (
            #"{"containers":[{"image":"x"}]}"#,
            #"map: {"image":"x"} does not contain declared merge key: name"#
        ),
        (#"{"$patch":"leap"}"#, "unknown patch type found: leap"),
        (#"{"$retainKeys":"x"}"#, "invalid patch format of retainKeys"),
    ])
    func refusals(_ patch: String, _ message: String) throws {
        do {
            _ = try apply(patch, Self.two)
            Issue.record("applied")
        } catch let error as PatchError {
            #expect(error.message == message)
            #expect(error.kind == .malformed)
        }
    }
}
