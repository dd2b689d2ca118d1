import Basics
import Documents
import Glibc
import Host
import Testing
import VolumeCopies

struct WriterPauseTests {
    private let shop = Workshop()

    private func isStopped(_ pid: Int32) throws -> Bool {
        try Files.readTextIfPresent("/proc/\(pid)/stat")?.contains(") T ") == true
    }

    /// Starts a shell with a child, and returns both.
    private func withWriter(_ body: (_ parent: Int32, _ child: Int32) throws -> Void) throws {
        let pids = try shop.sh(
            """
            mkfifo up; sh -c 'sleep 300 & echo $$ $! >up; wait' >/dev/null 2>&1 & cat up
            """
        ).split { $0.isWhitespace }.compactMap { Int32($0) }
        defer { for pid in pids { kill(pid, SIGKILL) } }
        try body(pids[0], pids[1])
    }

    @Test func aPauseStopsAllProcessesUntilItEnds() throws {
        try withWriter { parent, child in
            let pause = try WriterPause(journal: shop.path + "/journal", limit: .seconds(60))
            try pause.stop([.processes(parent)])
            #expect(try isStopped(parent) && isStopped(child))
            pause.end()
            #expect(try !isStopped(parent) && !isStopped(child))
            #expect(!Files.exists(shop.path + "/journal"))
        }
    }

    @Test func theWatchdogEndsAPauseThatIsForgotten() throws {
        try withWriter { parent, child in
            let pause = try WriterPause(journal: shop.path + "/journal", limit: .seconds(3))
            defer { pause.end() }
            try pause.stop([.processes(parent)])
            try shop.sh("timeout 60 sh -c 'while [ -e journal ]; do sleep 0.1; done'")
            #expect(try !isStopped(parent) && !isStopped(child))
            #expect(throws: WriterPause.Expired.self) { try pause.check() }
        }
    }

    @Test func theNextAgentEndsAPause() throws {
        try withWriter { parent, child in
            let pause = try WriterPause(journal: shop.path + "/journal", limit: .seconds(60))
            defer { pause.end() }
            try pause.stop([.processes(parent)])
            try WriterPause.recover(journal: shop.path + "/journal")
            #expect(try !isStopped(parent) && !isStopped(child))
        }
    }

    private func user(
        _ volumes: [String], _ annotations: [String: String] = [:], owner: JSON? = nil
    ) -> VolumeUser {
        var pod: JSON = ["metadata": ["name": "p", "namespace": "n"]]
        if let owner {
            let reference: JSON = ["kind": owner, "uid": owner, "controller": true]
            pod.set([reference], at: "metadata", "ownerReferences")
        }
        for (key, value) in annotations {
            pod.set(.string(value), at: "metadata", "annotations", "martlet.io/backup-" + key)
        }
        let mounts: JSON = .array(volumes.map { ["name": .string($0)] })
        pod.set(
            [["name": "side"], ["name": "main", "volumeMounts": mounts]], at: "spec", "containers")
        return VolumeUser(
            pod: pod, links: Dictionary(uniqueKeysWithValues: volumes.map { ($0, $0) }))
    }

    @Test func theVolumesOfOnePodAreCopiedTogether() {
        let users = [user(["a", "b"]), user(["c", "e"]), user(["b", "c"]), user(["gone"])]
        #expect(
            VolumeUser.groups(of: ["a", "b", "c", "d", "e"], users: users) == [
                ["a", "b", "c", "e"], ["d"],
            ])
    }

    @Test func theMembersOfOneSetAreCopiedTogether() {
        let users = [
            user(["a", "b"], owner: "StatefulSet"), user(["c"], owner: "StatefulSet"),
            user(["d"], ["before": "sync"], owner: "StatefulSet"),
            user(["e"], owner: "Cluster"), user(["f"], owner: "Cluster"),
            user(["g"], owner: "ReplicaSet"), user(["h"], owner: "ReplicaSet"),
            user(["i"]), user(["j"]),
        ]
        let sets = VolumeUser.sets(of: "abcdefghij".map { "\($0)" }, users: users)
        #expect(sets.map { $0.joined() } == ["abc", "d", "ef", "g", "h", "i", "j"])
    }

    @Test func annotationsNameCommands() {
        let found = user(["a"], ["before": "[ -e x ]", "after": #"[ "rm", "a b"]"#])
        #expect(found.before?.command == ["/bin/sh", "-c", "[ -e x ]"])
        #expect(found.after?.command == ["rm", "a b"])
        #expect(found.before?.container == "main")
        #expect(found.problem == nil)
    }

    @Test(arguments: [
        ("before", #"["a", 1]"#), ("before", #"["a"#), ("timeout", "0"), ("timeout", "6m"),
        ("pause", "-1s"), ("pause", "soon"), ("container", "none"),
    ])
    func aBadAnnotationIsReportedAndRunsNothing(key: String, value: String) {
        let found = user(["a"], ["after": "true", key: value])
        #expect(found.problem?.contains("martlet.io/backup-" + key) == true)
        #expect(found.before == nil && found.after == nil)
    }
}
