import Basics
import Documents
import History
import Kinds
import Objects
import Rewinding
import Testing

struct StaleInputsTests {
    private func make(_ kind: ResourceKind, _ name: String, _ yaml: String) throws -> Object {
        var json = try YAML.parse(Bytes(yaml.utf8))
        json["metadata"] = [
            "name": .string(name), "namespace": "shop", "uid": .string(name),
            "creationTimestamp": "1970-01-01T00:00:01Z",
        ]
        return Object(kind: kind, json: json, revision: 1)
    }

    @Test(arguments: [false, true])
    func podsThatReadARemovedOrRestoredSecret(isOptional: Bool) throws {
        let secret = try make(.secret, "s", "data: {a: YQ==}")
        let pod = try make(
            .pod, "p",
            """
            spec:
              containers:
              - {name: c, image: i, envFrom: [{secretRef: {name: s, optional: \(isOptional)}}]}
            status: {containerStatuses: [{state: {running: {startedAt: "1970-01-01T00:01:40Z"}}}]}
            """)
        let removal = StaleInputs([.delete(secret)], [])
        #expect(removal.problem(of: pod) != nil)
        let restoring = StaleInputs([.create(secret)], [])
        #expect((restoring.problem(of: pod) != nil) == isOptional)
    }

    /// The container started at second 100.
    @Test(arguments: [
        ("env: [{name: A, valueFrom: {secretKeyRef: {name: s, key: a}}}]", 50, true),
        ("env: [{name: A, valueFrom: {secretKeyRef: {name: s, key: a}}}]", 150, false),
        ("env: [{name: A, valueFrom: {secretKeyRef: {name: s, key: b}}}]", 50, false),
        ("envFrom: [{secretRef: {name: s}}]", 50, true),
        ("envFrom: [{configMapRef: {name: s}}]", 50, false),
        ("volumeMounts: [{name: v, mountPath: /a, subPath: a}]", 50, true),
        ("volumeMounts: [{name: v, mountPath: /a}]", 50, false),
        ("volumeMounts: [{name: all, mountPath: /a, subPath: a}]", 50, true),
    ])
    func podsThatKeepOldValues(use: String, editSecond: Int, isStale: Bool) throws {
        let then = try make(.secret, "s", "data: {a: YQ==, b: YQ==}")
        var now = then
        now.json.set("Yg==", at: "data", "a")
        var subjects = Subject.between([then], at: 1, and: [now])
        subjects[0].editTime = WallTime(seconds: Int64(editSecond))
        let pod = try make(
            .pod, "p",
            """
            spec:
              containers: [{name: c, image: i, \(use)}]
              volumes:
              - {name: v, secret: {secretName: s}}
              - {name: all, projected: {sources: [{secret: {name: s}}]}}
            status: {containerStatuses: [{state: {running: {startedAt: "1970-01-01T00:01:40Z"}}}]}
            """)
        let stale = StaleInputs([.update(then, over: now)], subjects)
        #expect((stale.problem(of: pod) != nil) == isStale)
    }

    /// The container failed at second 100.
    @Test(arguments: ["containerStatuses", "initContainerStatuses"], [50, 150])
    func podsInABackOffAfterOldValues(list: String, editSecond: Int) throws {
        let then = try make(.secret, "s", "data: {a: YQ==}")
        var now = then
        now.json.set("Yg==", at: "data", "a")
        var subjects = Subject.between([then], at: 1, and: [now])
        subjects[0].editTime = WallTime(seconds: Int64(editSecond))
        let pod = try make(
            .pod, "p",
            """
            spec:
              containers: [{name: c, image: i, volumeMounts: [{name: v, mountPath: /a}]}]
              volumes: [{name: v, secret: {secretName: s}}]
            status: {\(list): [{lastState: {terminated: {finishedAt: "1970-01-01T00:01:40Z"}}}]}
            """)
        let stale = StaleInputs([.update(then, over: now)], subjects)
        #expect((stale.problem(of: pod) != nil) == (editSecond < 100))
    }
}
