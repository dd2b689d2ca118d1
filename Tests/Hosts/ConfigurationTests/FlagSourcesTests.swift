import Basics
import Configuration
import HostFiles
import Testing

struct FlagSourcesTests {
    private func sources(_ typed: GivenFlag..., of command: HostCommandName = .start) -> FlagSources
    {
        FlagSources(command, commandLine: typed, workingDirectory: "/here")
    }

    @Test func theFirstSourceDecidesAndARestartChangesNothing() {
        let names = ["disable", "api-port", "publish", "dns-upstream"]
        for seed in 0..<UInt64(300) {
            var random = SeededRandom(seed: seed)
            func some(_ source: String) -> [GivenFlag] {
                names.flatMap { name in
                    (0..<Int.random(in: 0...2, using: &random)).map {
                        GivenFlag(name: name, value: "\(source)\($0)")
                    }
                }
            }
            let (typed, file, kind, last) = (
                some("typed"), some("file"), some("kind"), some("last")
            )
            let isGiven = seed.isMultiple(of: 2)
            var first = sources()
            first.commandLine = typed + (isGiven ? ["--config=/here/new"] : [])
            (first.config, first.kind) = (.init(file), .init(kind))
            first.remembered = RememberedFlags(flags: last + ["--config=/old"])
            let merged = first.merged()
            #expect(merged.flags.starts(with: first.commandLine))

            var restart = FlagSources(.start, commandLine: [], workingDirectory: "/elsewhere")
            (restart.config, restart.remembered) = (first.config, merged.remembered)
            #expect(restart.configPath == (isGiven ? "/here/new" : "/old"))
            var again = first
            again.remembered = merged.remembered
            let order = isGiven ? [typed, file, kind, last] : [typed, kind, last, file]
            for result in [merged, restart.merged(), again.merged()] {
                #expect(result.remembered == merged.remembered, "seed \(seed)")
                for name in names {
                    let wanted = order.map { $0.values(of: name) }.first { !$0.isEmpty } ?? []
                    #expect(result.flags.values(of: name) == wanted, "seed \(seed)")
                }
            }
        }
    }

    @Test func aliasesAndOppositesAreOneSetting() {
        var local = sources("--no-store-only")
        local.remembered = RememberedFlags(flags: ["--store-only", "--plaintext"])
        var joined = sources("--node-ip=192.0.2.1", of: .agent)
        joined.remembered = RememberedFlags(flags: ["--node-address=192.0.2.2"])
        for all in [local, joined] { #expect(all.merged().flags == all.commandLine) }
    }

    @Test func aFileCanTurnOffWhatIsRemembered() {
        var all = sources("--config=/a")
        (all.config, all.kind) = (.init(alsoStating: ["archive"]), .init(alsoStating: ["publish"]))
        all.remembered = RememberedFlags(flags: ["--archive", "--publish=1:2", "--read-leases"])
        #expect(all.merged().flags == ["--config=/a", "--read-leases"])
    }

    @Test func aRememberedFileKeepsItsFolder() {
        var all = sources("--plugin=p", "--token=secret", of: .server)
        all.remembered = RememberedFlags(flags: ["--config=/a"])
        all.remembered.configFolder = "/project"
        all.config = .init(["--manifests=m"])
        #expect(all.merged().flags.value(of: "manifests") == "/project/m")
        #expect(all.merged().remembered.flags == ["--plugin=/here/p", "--config=/a"])
    }

    @Test func aRejoinOutdatesHowTheFileJoins() {
        var all = sources("--rejoin", "--token=new", "--config=/a", of: .server)
        all.config = .init(["--cluster-init", "--token-file=/old", "--archive"])
        #expect(all.merged().flags == all.commandLine + ["--archive"])
    }
}
