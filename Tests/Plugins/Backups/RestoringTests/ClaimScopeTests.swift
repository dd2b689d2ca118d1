import Basics
import Documents
import Kinds
import Objects
import Restoring
import Testing

struct ClaimScopeTests {
    private let claims: Set = ["data-db-0", "data-db-1", "wal-db-0", "data-db-x", "files", "other"]

    private func object(_ kind: ResourceKind, _ name: String, _ fields: String) throws -> Object {
        let text = #"{"metadata": {"name": "\#(name)", "namespace": "n"}, \#(fields)}"#
        return Object(kind: kind, json: try JSON.parse(Bytes(text.utf8)))
    }

    private func spec(_ claims: [String], secret: String = "login") -> String {
        let volumes = claims.map { #"{"persistentVolumeClaim": {"claimName": "\#($0)"}}"# }
        return """
            "spec": {"volumes": [\(volumes.joined(separator: ","))],
                     "containers": [{"envFrom": [{"secretRef": {"name": "\(secret)"}}]}]}
            """
    }

    @Test func aStatefulSetNeedsAllItsClaimsEvenWithoutPods() throws {
        let set = try object(
            .statefulSet, "db",
            """
            "spec": {"template": {}, "volumeClaimTemplates":
              [{"metadata": {"name": "data"}}, {"metadata": {"name": "wal"}}]}
            """)
        let scope = ClaimScope(saved: [set], present: [], claims: claims)
        #expect(scope.missingClaims(beside: ["data-db-0"]) == ["data-db-1", "wal-db-0"])
        #expect(scope.missingClaims(beside: ["data-db-0", "data-db-1", "wal-db-0"]).isEmpty)
        #expect(scope.missingClaims(beside: ["data-db-x"]).isEmpty)
        #expect(
            claims.filter { scope.isUsedBySaved($0) }.sorted() == [
                "data-db-0", "data-db-1", "wal-db-0",
            ])
    }

    @Test func podsOfEitherTimeTieTheirClaimsUntilTheyHaveEnded() throws {
        let pod = try object(.pod, "app", spec(["files", "other", "nfs"]))
        let ended = try object(
            .pod, "job", spec(["files", "other"]) + #", "status": {"phase": "Succeeded"}"#)
        for (saved, present) in [([pod], []), ([], [pod])] {
            let scope = ClaimScope(saved: saved, present: present, claims: claims)
            #expect(scope.missingClaims(beside: ["files"]) == ["other"])
        }
        let scope = ClaimScope(saved: [ended], present: [ended], claims: claims)
        #expect(scope.missingClaims(beside: ["files"]).isEmpty)
    }

    @Test func aCronJobTiesItsClaimsBetweenItsRuns() throws {
        let template = #""spec": {"template": {\#(spec(["files", "other"]))}}"#
        let cron = try object(.cronJob, "nightly", #""spec": {"jobTemplate": {\#(template)}}"#)
        for workload in [cron, try object(.job, "once", template)] {
            let scope = ClaimScope(saved: [workload], present: [], claims: claims)
            #expect(scope.missingClaims(beside: ["files"]) == ["other"])
        }
    }

    @Test func onlyTheSecretsOfTheClaimsUsersCount() throws {
        func secret(_ name: String, _ word: String) throws -> Object {
            try object(.secret, name, #""data": {"word": "\#(word)"}"#)
        }
        let app = try object(.deployment, "app", #""spec": {"template": {\#(spec(["files"]))}}"#)
        let saved = [app, try secret("login", "YQ=="), try secret("unused", "YQ==")]
        func changed(_ present: Object...) -> [String] {
            ClaimScope(saved: saved, present: present, claims: claims).changedSecrets(of: ["files"])
        }
        #expect(changed(saved[1], try secret("unused", "Yg==")).isEmpty)
        #expect(changed(try secret("login", "Yg==")) == ["login"])
        #expect(changed() == ["login"])
        let renamed = try object(.pod, "app", spec(["files"], secret: "login-2"))
        #expect(changed(saved[1], renamed, try secret("login-2", "Yg==")) == ["login-2"])
    }
}
