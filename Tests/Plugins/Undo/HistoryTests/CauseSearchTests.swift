import Basics
import Diagnosis
import Documents
import History
import Kinds
import NetworkFaults
import Objects
import Testing

/// A history in memory, in which a revision is also its time in seconds.
struct Story: RecordedPast {
    static let web = ObjectID(.deployment, "shop", "web")
    static let settings = ObjectID(.configMap, "shop", "settings")

    private var writes: [(revision: Int64, id: ObjectID, object: Object?)] = []
    private var touches: [Touch] = []
    private var pod: ObjectID?
    private var generation: Int64 = 0
    var now: Int64 = 1000
    /// How long a program runs before it crashes.
    var runSeconds: Int64 = 0
    var observations: Observations = Observations()

    /// Nil deletes. Returns the number of the change.
    @discardableResult
    mutating func write(_ id: ObjectID, _ body: JSON?, isByUser: Bool = true) -> Int64 {
        now += 1
        var json = body
        for (key, value) in [("name", id.name), ("namespace", id.namespace), ("uid", id.name)] {
            json?.set(.string(value), at: "metadata", key)
        }
        let birth = WallTime(seconds: writes.first { $0.id == id }?.revision ?? now)
        json?.set(.string(birth.rfc3339), at: "metadata", "creationTimestamp")
        writes.append((now, id, json.map { Object(kind: id.kind, json: $0, revision: now) }))
        let time = WallTime(seconds: now)
        if isByUser {
            touches.append(Touch(change: now, object: id, revisions: now...now, time: time))
        }
        return now
    }

    @discardableResult
    mutating func deploy(_ image: String, note: String = "") throws -> Int64 {
        generation += 1
        let text = """
            {"metadata": {"generation": \(generation)}, "spec": {"template": {
                "metadata": {"annotations": {"note": "\(note)"}}, "spec": \(Self.spec(image))}}}
            """
        return write(Self.web, try JSON.parse(text))
    }

    /// Changes the Deployment's template with a merge patch.
    @discardableResult
    mutating func patch(_ template: JSON) -> Int64 {
        generation += 1
        let patch: JSON = [
            "metadata": ["generation": .integer(generation)], "spec": ["template": template],
        ]
        return write(Self.web, MergePatch.apply(patch, to: objects(Self.web, at: now)[0].json))
    }

    /// The controllers and the node replace the pod, and then some time passes.
    mutating func run(crashes: Bool, seconds: Int64 = 100, contents: String = "a") throws {
        if let pod { write(pod, nil, isByUser: false) }
        let crash = """
            "containerStatuses": [{"name": "main", "restartCount": 3,
                "image": "any", "imageID": "\(contents)",
                "state": {"waiting": {"reason": "CrashLoopBackOff"}},
                "lastState": {"terminated": {"exitCode": 1,
                    "startedAt": "\(WallTime(seconds: now - runSeconds).rfc3339)",
                    "finishedAt": "\(WallTime(seconds: now).rfc3339)"}}}]
            """
        let ready = """
            "containerStatuses": [{"name": "main", "image": "any", "imageID": "\(contents)"}],
            "conditions": [{"type": "Ready", "status": "True",
                "lastTransitionTime": "\(WallTime(seconds: now).rfc3339)"}]
            """
        var json = try JSON.parse(
            """
            {"metadata": {"ownerReferences": [{"apiVersion": "apps/v1", "kind": "Deployment",
                "name": "web", "uid": "web", "controller": true}]},
             "spec": \(Self.spec("any")),
             "status": {"phase": "Running", \(crashes ? crash : ready)}}
            """)
        json.set("node", at: "spec", "nodeName")
        let id = ObjectID(.pod, "shop", "web-\(now)")
        write(id, json, isByUser: false)
        pod = id
        var web = objects(Self.web, at: now)[0].json
        web["status"] = [
            "observedGeneration": .integer(generation), "readyReplicas": crashes ? 0 : 1,
        ]
        write(Self.web, web, isByUser: false)
        now += seconds
    }

    private static func spec(_ image: String) -> String {
        """
        {"containers": [{"name": "main", "image": "\(image)",
            "envFrom": [{"configMapRef": {"name": "settings"}}]}]}
        """
    }

    static func healthy() throws -> Story {
        var story = Story()
        story.write(settings, [:])
        try story.deploy("1")
        try story.run(crashes: false)
        return story
    }

    func verdict(since start: Int64 = 0, budget: Int = 100_000) async throws -> String {
        var view = DiagnosisView(
            complete: state(at: now).map(\.object), now: WallTime(seconds: now))
        (view.observations, view.allowsComparisons) = (observations, true)
        let search = CauseSearch(view, touches.filter { $0.change >= start }, self, budget: budget)
        let finding = try #require(findings(view).first)
        switch try await search.cause(of: finding) {
        case .certain(let suspect): return "certain \(suspect.change)"
        case .likely(let suspect): return "likely \(suspect.change)"
        case let other: return "\(other)"
        }
    }

    func circumstances(budget: Int = 100_000) async throws -> Circumstances {
        let view = DiagnosisView(
            complete: state(at: now).map(\.object), now: WallTime(seconds: now))
        return try await CircumstanceSearch(view, self, revisions: 1...now, budget: budget)
            .circumstances(of: try #require(findings(view).first { $0.object == Self.web }))
    }

    func hasWorkedWithoutDependency() async throws -> Bool {
        var view = DiagnosisView(
            complete: state(at: now).map(\.object), now: WallTime(seconds: now))
        view.allowsComparisons = true
        let symptom = try #require(findings(view).flatMap(\.symptoms).first)
        let service = try #require(symptom.dependency)
        view.observations.dispensable[Self.web] = [service]
        #expect(findings(view).contains { $0.id == symptom.id })
        return try await CircumstanceSearch(view, self, revisions: 1...now, budget: 100_000)
            .hasWorkedWithoutDependency(symptom)
    }

    private func state(at revision: Int64) -> [(object: Object, created: Int64)] {
        var all: [ObjectID: Object] = [:]
        for write in writes where write.revision <= revision { all[write.id] = write.object }
        return all.values.map { ($0, $0.revision) }
    }

    func objects(_ id: ObjectID, at revision: Int64) -> [Object] {
        objects(startingWith: id, at: revision).map(\.object)
    }

    func objects(startingWith stem: ObjectID, at revision: Int64) -> [(
        object: Object, created: Int64
    )] {
        state(at: revision).filter { $0.object.key.starts(with: stem.key) }
    }

    func revision(at time: WallTime) -> Int64 { time.seconds }

    func wasDeleted(_ id: ObjectID, after revision: Int64) -> Bool {
        writes.contains { $0.id == id && $0.object == nil && $0.revision > revision }
    }
}

struct CauseSearchTests {
    @Test func aReleaseThatRanForHoursIsNotBlamed() async throws {
        var story = try Story.healthy()
        try story.deploy("2")
        try story.run(crashes: false, seconds: 20_000)
        try story.run(crashes: true)
        #expect(try await story.verdict() == "unprompted")
    }

    @Test func aFailedRepairIsNotTheCause() async throws {
        var story = try Story.healthy()
        let mistake = try story.deploy("2")
        try story.run(crashes: true)
        let repair = try story.deploy("3")
        try story.run(crashes: true)
        #expect(try await story.verdict() == "likely \(mistake)")
        #expect(try await story.verdict(since: repair) == "older")
        #expect(try await story.verdict(budget: 100) == "tooCostly")
    }

    @Test func aSettingCountsUntilAPodHasWorkedWithIt() async throws {
        var story = try Story.healthy()
        let setting = story.write(Story.settings, ["data": ["a": "b"]])
        story.now += 20_000
        var (restarted, proven) = (story, story)
        try restarted.deploy("1", note: "restart")
        try restarted.run(crashes: true)
        #expect(try await restarted.verdict() == "likely \(setting)")

        let image = try story.deploy("2")
        try story.run(crashes: true)
        #expect(try await story.verdict() == "ambiguous([\(setting), \(image)])")

        try proven.run(crashes: false)
        let later = try proven.deploy("2")
        try proven.run(crashes: true)
        #expect(try await proven.verdict() == "likely \(later)")
    }

    @Test(
        arguments: [
            ["spec": ["automountServiceAccountToken": false]], ["spec": ["hostNetwork": true]],
            ["metadata": ["labels": ["a": "b"]]], ["metadata": ["annotations": ["a.io/b": "c"]]],
        ] as [JSON])
    func anyDifferenceInTheTemplateCanBeTheCause(patch: JSON) async throws {
        var story = try Story.healthy()
        try story.deploy("2")
        try story.run(crashes: false, seconds: 5)
        let mistake = story.patch(patch)
        try story.run(crashes: true)
        #expect(try await story.verdict() == "likely \(mistake)")
    }

    @Test func aPodThatHasNotOutlivedTheFailingOnesClearsNothing() async throws {
        var story = try Story.healthy()
        story.runSeconds = 20
        let first = try story.deploy("2")
        try story.run(crashes: false, seconds: 5)
        let second = story.patch(["spec": ["hostNetwork": true]])
        var survived = story
        try story.run(crashes: true)
        #expect(try await story.verdict() == "ambiguous([\(first), \(second)])")
        survived.now += 30
        try survived.run(crashes: true)
        #expect(try await survived.verdict() == "likely \(second)")
    }

    @Test func anEditThatWasTakenBackIsNoSuspect() async throws {
        var story = try Story.healthy()
        story.patch(["spec": ["hostPID": true]])
        story.patch(["spec": ["hostPID": .null]])
        let mistake = story.patch(["spec": ["hostNetwork": true]])
        try story.run(crashes: true)
        #expect(try await story.verdict() == "likely \(mistake)")
    }

    @Test func anEditIsClearedIfItsUndoDidNotHelp() async throws {
        var story = try Story.healthy()
        story.patch(["spec": ["hostPID": true]])
        try story.run(crashes: true)
        story.patch(["spec": ["hostPID": .null]])
        try story.run(crashes: true)
        #expect(try await story.verdict() == "unprompted")
    }

    @Test(arguments: [true, false]) func onlyAPolicyOfItsPodsIsASuspect(isOwn: Bool) async throws {
        var story = try Story.healthy()
        let selector: JSON = isOwn ? [:] : ["matchLabels": ["app": "blog"]]
        let wall = story.write(
            ObjectID(.networkPolicy, "shop", "wall"), ["spec": ["podSelector": selector]])
        let release = try story.deploy("2")
        try story.run(crashes: true)
        let expected = isOwn ? "ambiguous([\(wall), \(release)])" : "likely \(release)"
        #expect(try await story.verdict() == expected)
    }

    @Test(arguments: [true, false])
    func aServiceIsDispensableOnlyIfAPodStartedWithoutIt(wasUp: Bool) async throws {
        var story = Story()
        let (db, labels): (ObjectID, JSON) = (ObjectID(.pod, "shop", "db"), ["app": "db"])
        let ready: JSON = ["conditions": [["type": "Ready", "status": "True"]]]
        story.write(ObjectID(.service, "shop", "db"), ["spec": ["selector": labels]])
        if wasUp { story.write(db, ["metadata": ["labels": labels], "status": ready]) }
        story.write(Story.settings, ["data": ["a": "db:5432"]])
        try story.deploy("1")
        try story.run(crashes: false)
        if wasUp { story.write(db, nil) }
        story.now += 1_000
        try story.deploy("2")
        try story.run(crashes: true)
        #expect(try await story.hasWorkedWithoutDependency() == !wasUp)
    }

    @Test(arguments: ["redis", "web"])
    func aNewServiceIsASuspectIfTheProgramReadsItsVariable(name: String) async throws {
        var story = try Story.healthy()
        let variable: JSON = ["name": "REDIS_HOST", "value": "10.0.0.1"]
        story.patch(["spec": ["containers": [["name": "main", "image": "1", "env": [variable]]]]])
        try story.run(crashes: false)
        story.now += 1_000
        let link = story.write(
            ObjectID(.service, "shop", name), ["spec": ["clusterIP": "10.96.0.7"]])
        let edit = story.patch(["spec": ["hostPID": true]])
        try story.run(crashes: true)
        let expected = name == "redis" ? "ambiguous([\(link), \(edit)])" : "likely \(edit)"
        #expect(try await story.verdict() == expected)
    }

    @Test(arguments: ["default", "other"]) func aLostRightIsASuspect(account: String) async throws {
        var story = try Story.healthy()
        let binding = ObjectID(.roleBinding, "shop", "reader")
        story.write(binding, ["subjects": [["kind": "ServiceAccount", "name": .string(account)]]])
        let loss = story.write(binding, nil)
        let release = try story.deploy("2")
        try story.run(crashes: true)
        let expected = account == "other" ? "likely \(release)" : "ambiguous([\(loss), \(release)])"
        #expect(try await story.verdict() == expected)
    }

    @Test func aBackendThatWentAwayPutsARolloutInDoubt() async throws {
        var story = Story()
        let (db, labels): (ObjectID, JSON) = (ObjectID(.statefulSet, "shop", "db"), ["app": "db"])
        func scale(_ count: Int64) -> Int64 {
            let template: JSON = ["metadata": ["labels": labels]]
            return story.write(db, ["spec": ["replicas": .integer(count), "template": template]])
        }
        _ = scale(1)
        story.write(ObjectID(.service, "shop", "db"), ["spec": ["selector": labels]])
        story.write(Story.settings, ["data": ["a": "db:5432"]])
        try story.deploy("1")
        try story.run(crashes: false)
        let loss = scale(0)
        var alone = story
        try alone.run(crashes: true)
        #expect(try await alone.verdict() == "unprompted")
        let release = try story.deploy("2")
        try story.run(crashes: true)
        #expect(try await story.verdict() == "ambiguous([\(loss), \(release)])")
    }

    @Test(arguments: [("nginx.ingress.kubernetes.io/server-snippet", true), ("owner", false)])
    func aRouteIsClosedByItsOneEdit(annotation: String, isCause: Bool) async throws {
        var (story, edited) = (Story(), JSON.object(JSONObject()))
        let site = ObjectID(.ingress, "shop", "site")
        story.write(site, [:])
        story.now += 1_000
        edited.set("a", at: "metadata", "annotations", annotation)
        let edit = story.write(site, edited)
        let subject = NetworkFault.Subject(kind: "Ingress", namespace: "shop", name: "site")
        var fault = NetworkFault(
            .routes, reason: RouteFault.closed.rawValue, subjects: [subject], message: "")
        fault.since = WallTime(seconds: edit + 1)
        story.observations.routes = [fault]
        #expect(try await story.verdict() == (isCause ? "likely \(edit)" : "unprompted"))
    }

    @Test func aClaimThatFitsNoVolumeOfItsClassIsItsOwnCause() async throws {
        var story = Story()
        story.write(ObjectID(.persistentVolume, "", "small"), ["spec": ["storageClassName": "a"]])
        let claim = story.write(
            ObjectID(.persistentVolumeClaim, "shop", "big"), ["spec": ["storageClassName": "a"]])
        story.now += 60
        #expect(try await story.verdict() == "certain \(claim)")
    }

    @Test func aPolicyIsTheCauseAlsoOfALaterCallersTrouble() async throws {
        var story = Story()
        func pod(_ address: String) -> JSON {
            [
                "spec": ["nodeName": "node"],
                "status": [
                    "phase": "Running", "podIPs": [["ip": .string(address)]],
                    "conditions": [["type": "Ready", "status": "True"]],
                ],
            ]
        }
        story.write(ObjectID(.pod, "shop", "server"), pod("10.0.0.1"))
        let wall = story.write(
            ObjectID(.networkPolicy, "shop", "wall"), ["spec": ["policyTypes": ["Ingress"]]])
        story.write(ObjectID(.pod, "shop", "client"), pod("10.0.0.2"))
        let seen: JSON = ["unanswered": [["address": "10.0.0.1", "port": 80]]]
        story.observations.pods["client"] = PodObservation(["connections": seen])
        #expect(try await story.verdict() == "certain \(wall)")
    }

    /// The cause is the write after which the ConfigMap stayed away, if a user made it.
    @Test(arguments: UInt64(0)..<40) func onlyTheLastAppearanceCounts(seed: UInt64) async throws {
        var random = SeededRandom(seed: seed)
        var story = Story()
        var expected: String? = "certain \(try story.deploy("0"))"
        for step in 1...12 {
            let isByUser = Bool.random(using: &random)
            if Bool.random(using: &random) {
                try story.deploy("\(step)")
            } else if expected != nil {
                story.write(Story.settings, [:], isByUser: isByUser)
                expected = nil
            } else {
                let change = story.write(Story.settings, nil, isByUser: isByUser)
                expected = isByUser ? "certain \(change)" : "unprompted"
            }
            guard let expected else { continue }
            #expect(try await story.verdict() == expected, "step \(step)")
        }
    }
}
