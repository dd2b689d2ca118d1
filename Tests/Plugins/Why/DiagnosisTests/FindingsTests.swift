import Basics
import Diagnosis
import Documents
import Kinds
import Objects
import Testing

struct FindingsTests {
    private func names(_ found: [Finding]) -> [String] {
        found.map { "\($0.reason) \($0.object.name)" }
    }

    @Test(arguments: mistakes)
    func aMistakeHasOneCause(cause: String, edits: String) throws {
        let found = findings(try Shop(edits).view)
        #expect(names(found) == [cause])
        let text = found.map(\.json.description).joined()
        #expect(!text.contains(Shop.password) && !text.contains("hunter2"))
    }

    @Test(arguments: harmless)
    func whatIsNormalGivesNoFinding(edits: String) throws {
        #expect(names(findings(try Shop(edits).view)) == [])
    }

    @Test(arguments: [
        ("waiting: {reason: ErrImagePull, message: no match for platform in manifest}", true),
        ("waiting: {reason: ImagePullBackOff, message: no image found in image index}", true),
        ("waiting: {reason: ErrImagePull, message: not found}", false),
        ("terminated: {exitCode: 128, reason: StartError, message: exec format error}", true),
        ("terminated: {exitCode: 128, reason: StartError, message: Exec format error}", true),
        ("terminated: {exitCode: 128, reason: StartError, message: no such file}", false),
    ])
    func anImageOfAnotherArchitectureIsNamed(state: String, isNamed: Bool) throws {
        let found = findings(try Shop(container("restartCount: 3, state: {\(state)}")).view)
        #expect(found.map { $0.nextStep.contains("architecture") } == [isNamed])
    }

    @Test func aCertificateExpires() throws {
        #expect(findings(try Shop(Shop.certificate(age: 0)).view).isEmpty)
        #expect(
            names(findings(try Shop(Shop.certificate(age: 30)).view)) == [
                "CertificateExpired front"
            ])
    }

    @Test func aKnownCauseOutsideTheObjectsIsStated() throws {
        func cause(_ edits: String) throws -> String? {
            try #require(findings(Shop(edits).view).first).origin.outsideCause
        }
        let taken: String = "port 80/TCP is in use by another program"
        let fields: String = "reason: PortUnavailable, message: '\(taken)'"
        #expect(
            try cause("service/web status.conditions [{type: martlet.io/Loopback, \(fields)}]")
                == taken)
        #expect(
            try cause(
                "gateway/gate status.listeners [{conditions: [{type: Accepted, status: 'False', "
                    + "observedGeneration: 0, \(fields)}]}]") == taken)
        #expect(try cause(Shop.certificate(age: 30))?.hasPrefix("it expired at") == true)
        #expect(try cause("secret/login") == nil)
    }

    @Test func symptomsStandUnderTheirCauseAndTakeItsPlace() throws {
        let before = findings(try Shop("secret/login").view)
        let after = findings(
            try Shop("secret/login; " + waiting("CreateContainerConfigError")).view)
        let symptoms = ["StartFailed web", "NoReadyPods web", "NoBackend front"]
        #expect(after.map { names($0.symptoms) } == [symptoms])
        #expect(names(after.subtracting(before)) == symptoms)
        #expect(before.first?.sources.map(\.description) == ["deployment/web", "secret/login"])
    }

    @Test(arguments: [("none", "MissingService guard"), ("web", "PodsRefused web")])
    func aDeadWebhookExplainsRefusedPodsUnlessTheyAreItsOwn(service: String, cause: String) throws {
        let shop = try Shop(
            "pod/p; \(webhook(to: service)); replicaset/web-1 status.conditions "
                + #"[{type: ReplicaFailure, status: 'True', message: 'calling webhook "a.test"'}]"#)
        #expect(names(findings(shop.view)) == [cause])
    }

    @Test(arguments: ["VolumeTrashPressure", "DiskPressure"])
    func onlyAShortageWithDeletedVolumesAdvisesAPurge(type: String) throws {
        let shop = try Shop(
            "node/one status.conditions [{type: Ready, status: 'True'}, "
                + "{type: \(type), status: 'True'}]")
        let advises = findings(shop.view).map { $0.nextStep.contains("`martlet volume purge`") }
        #expect(advises == [type == "VolumeTrashPressure"])
    }

    @Test func onlyFaultsOfTheClusterCountAsSuch() throws {
        let all = try mistakes.flatMap { findings(try Shop($0.edits).view) }
        #expect(
            Set(names(all.filter { $0.fault == .cluster })) == [
                "NodeNotReady one", "NodePressure one", "ClaimStranded data", "NoSandbox web",
                "NetworkNotReady web", "MissingService guard", "ClaimDataMissing data",
            ])
    }

    @Test func manyPodsShareOneShortFindingWithTheSameIdentity() throws {
        var view = try Shop(exited(1)).view
        let before = findings(view)
        var pod = try #require(view[ObjectID(.pod, "shop", "p")])
        view.remove(ObjectID(pod))
        for number in 0..<500 {
            pod.metadata["name"] = .string("web-\(number)")
            view.insert(pod)
        }
        view.now = view.now.adding(seconds: 86_400)
        let after = findings(view)
        #expect(after.flattened.map(\.id) == before.flattened.map(\.id))
        #expect(after.first?.evidence.last?.hasSuffix("and 492 more") == true)
    }

    @Test func quotedTextCannotSteerATerminal() throws {
        let shop = try Shop(#"pod/bare status {phase: Failed, reason: A, message: "a\e[2J\nb"}"#)
        #expect(findings(shop.view).first?.evidence == ["a [2J b"])
    }

    @Test(arguments: harmless.indices)
    func whatIsNotLoadedIsNotMissing(seed: Int) throws {
        var random = SeededRandom(seed: UInt64(seed))
        let whole = try Shop(harmless[seed]).view
        for _ in 0..<20 {
            var view = DiagnosisView(now: Shop.now)
            for kind in DiagnosisView.kinds {
                // Only its namespace tells that an object is about to be deleted.
                if kind == .namespace || random.chance(2, in: 3) {
                    view.load(kind, in: random.chance(1, in: 2) ? "shop" : nil, whole.all(kind))
                } else if kind.isNamespaced {
                    view.load(kind, in: "other", [])
                }
            }
            #expect(names(findings(view)) == [], "\(harmless[seed])")
        }
    }

    @Test(arguments: 0..<60 as Range<UInt64>)
    func anyMixGivesOneWellFormedAnswer(seed: UInt64) throws {
        var random = SeededRandom(seed: seed)
        var shop = try Shop()
        for _ in 0..<8 { try shop.edit(mistakes[random.below(mistakes.count)].edits) }
        func extreme(_ json: JSON) -> JSON {
            if json.intValue != nil, random.chance(1, in: 3) {
                return .integer(random.chance(1, in: 2) ? .max : .min)
            }
            if let elements = json.arrayValue { return .array(elements.map(extreme)) }
            var result = json
            for member in json.objectValue ?? JSONObject() {
                result[member.key] = extreme(member.value)
            }
            return result
        }
        let view = shop.view
        let objects = DiagnosisView.kinds.flatMap { view.all($0) }.map {
            Object(kind: $0.kind, json: extreme($0.json))
        }
        func examine(_ objects: [Object]) -> [Finding] {
            var view = DiagnosisView(complete: objects, now: Shop.now)
            view.allowsComparisons = true
            return findings(view)
        }
        let found = examine(objects)
        #expect(found == examine(objects.reversed()))
        #expect(!found.isEmpty && found.subtracting(found).isEmpty)
        #expect(Set(found.flattened.map(\.id)).count == found.flattened.count)
        #expect(found.flatMap(\.symptoms).allSatisfy { $0.symptoms.isEmpty })
        #expect(found.flattened.allSatisfy { view[$0.object] != nil && !$0.nextStep.isEmpty })
    }
}
