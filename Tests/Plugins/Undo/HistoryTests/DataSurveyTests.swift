import Basics
import Documents
import History
import Kinds
import Objects
import Rewinding
import Testing

struct DataSurveyTests {
    private func make(_ kind: ResourceKind, _ name: String, _ yaml: String) throws -> Object {
        var json = try YAML.parse(Bytes(yaml.utf8))
        json.set(.string(name), at: "metadata", "name")
        json.set("shop", at: "metadata", "namespace")
        return Object(kind: kind, json: json, revision: 1)
    }

    private func app(
        image: String = "app:1", claim: String = "small", mount: String = "", word: String = "a"
    ) throws -> Object {
        try make(
            .deployment, "app",
            """
            spec: {template: {spec: {
              volumes: [{name: v, persistentVolumeClaim: {claimName: \(claim)}}],
              containers: [{name: main, image: "\(image)", envFrom: [{secretRef: {name: login}}],
                env: [{name: ROOT_PASSWORD, value: \(word)}],
                volumeMounts: [{name: v, mountPath: /data, \(mount)}]}]}}}
            """)
    }

    private func survey(_ old: Object, _ new: Object) throws -> DataSurvey {
        var survey = DataSurvey()
        survey.changes = [(old, new)]
        survey.claims = try ["small", "large"].map {
            try make(.persistentVolumeClaim, $0, "spec: {volumeName: v}")
        }
        return survey
    }

    @Test func settingsThatTheDataHasFollowedAreNamed() throws {
        for (old, text) in [
            (try app(claim: "large"), "small in place of persistentvolumeclaim/large"),
            (try app(mount: "subPath: v2"), "in place of v2 of persistentvolumeclaim/small"),
            (try app(image: "app:2"), "stay as app:2 left them"),
            (try app(word: "b"), "setting of ROOT_PASSWORD"),
        ] {
            let certain = try survey(old, app()).mismatches.filter { !$0.needsHistory }
            #expect(certain.map { $0.text.contains(text) } == [true])
        }
    }

    @Test func aClaimThatNothingCanHaveWrittenNeedsNoWarning() throws {
        let mended = try survey(app(claim: "misspelt"), app()).mismatches
        #expect(mended.map(\.needsHistory) == [true])
        let readers = try ["app:2", "app:1"].map { try app(image: $0, mount: "readOnly: true") }
        #expect(try survey(readers[0], readers[1]).mismatches.isEmpty)
    }

    @Test(arguments: ["ImagePullBackOff", "CrashLoopBackOff"])
    func onlyAnImageThatNeverStartedIsUntried(reason: String) throws {
        var survey = try survey(app(image: "app:2"), app())
        let pod = """
            spec: {containers: [{name: main, image: "app:2"}]}
            status: {containerStatuses: [{name: main, state: {waiting: {reason: \(reason)}}}]}
            """
        survey.workloads = [try make(.pod, "p", pod)]
        #expect(survey.mismatches.map(\.isUntried) == [reason == "ImagePullBackOff"])
    }

    @Test(arguments: [
        ("password", "zz#", true, true), ("password", "zz#", false, false),
        ("DB_PASS", "zz#", false, true), ("bypass", "zz#", true, false),
        ("url", "postgres://app:zz#@host/x", false, true),
        ("url", "postgres://app:zz@host#/x", true, false),
        ("my.cnf", "port=1\npassword=zz#", true, true),
        ("my.cnf", "port=#\npassword=zz", true, false),
    ])
    func passwords(key: String, value: String, isReadWithData: Bool, warns: Bool) throws {
        let secrets = try ["1", "2"].map {
            let text = Base64.encode(value.replacing("#", with: $0).utf8)
            return try make(.secret, "login", "data: {\(key): \"\(text)\"}")
        }
        var survey = try survey(secrets[0], secrets[1])
        survey.workloads = isReadWithData ? [try app()] : []
        #expect(survey.mismatches.map { $0.text.contains("zz") } == (warns ? [false] : []))
    }

    @Test(arguments: [
        ("image: \"app:2\"", "succeeded: 1", false, true),
        ("image: flyway", "failed: 1", true, true), ("image: flyway", "succeeded: 1", false, false),
        ("image: flyway", "active: 1", true, false), ("image: curl", "succeeded: 1", true, false),
        ("image: psql, envFrom: [{secretRef: {name: login}}]", "ready: 1", true, true),
    ])
    func jobs(container: String, status: String, isNewer: Bool, warns: Bool) throws {
        var survey = try survey(app(image: "app:2", claim: "none"), app(claim: "none"))
        let job = try make(
            .job, "task",
            "{spec: {template: {spec: {containers: [{\(container)}]}}}, status: {\(status)}}")
        if isNewer { survey.newerJobs = [job] } else { survey.olderJobs = [job] }
        #expect(survey.mismatches.map(\.name.name) == (warns ? ["task"] : []))
    }

    @Test func aBackupThatWasStillCopyingIsNotFromBeforeTheChange() {
        let backups = [Int64(10), 20, 30].map {
            VolumeBackup(
                location: "b\($0)", revision: $0, made: WallTime(seconds: $0),
                copied: WallTime(seconds: $0 + 5), isComplete: $0 != 20)
        }
        func named(_ revisions: Range<Int64>) -> [String] {
            let text = VolumeBackup.advice(
                backups, within: revisions, time: WallTime(seconds: revisions.upperBound),
                showsLocation: true)
            return ["b10", "b20", "b30"].filter { text.contains($0) }
        }
        #expect(named(0..<36) == ["b30"])
        #expect(named(0..<32) == ["b10", "b20"])
        #expect(named(11..<20) == [])
    }

    @Test func aRecordLinksOnlyTheHooksOfItsOwnCommand() throws {
        func hooks(_ release: Bytes) throws -> HelmHooks {
            HelmHooks(
                record: try make(
                    .configMap, "sh.helm.release.v1.web.v2",
                    """
                    metadata:
                      labels: {owner: helm, name: web, version: "2", status: pending-upgrade}
                    data: {release: "\(Base64.encode(release))"}
                    """))
        }
        let text = """
            {"hooks": [
            {"events": ["pre-upgrade"], "manifest": "{kind: Job, metadata: {name: a}}"},
            {"events": ["pre-install"], "manifest": "{kind: Job, metadata: {name: b}}"},
            {"events": ["post-upgrade"], "manifest": "{kind: Job, metadata: {generateName: c-}}"}]}
            """
        let read = try hooks(Bytes(text.utf8))
        #expect(read.lists(.job, namespace: "shop", name: "a", prefix: nil))
        #expect(read.lists(.job, namespace: "shop", name: "c-1", prefix: "c-"))
        #expect(!read.lists(.job, namespace: "other", name: "a", prefix: nil))
        #expect(!read.lists(.secret, namespace: "shop", name: "a", prefix: nil))
        #expect(!read.lists(.job, namespace: "shop", name: "b", prefix: nil))
        for tail: Bytes in [[], [0, 0, 0, 0], [8, 9, 0, 0, 0], [255, 255, 255, 255]] {
            let damaged = try hooks([0x1f, 0x8b] + tail)
            #expect(!damaged.lists(.job, namespace: "shop", name: "a", prefix: nil))
        }
    }
}
