import Basics
import Configuration
import HostFiles
import Testing

struct FlagSourcesTests {
    private func sources(_ typed: GivenFlag..., of command: HostCommandName = .start) -> FlagSources
    {
        FlagSources(command, commandLine: typed, workingDirectory: "/here")
    }

    @Test func aFileRestoresOnlyOnce() {
        var start = sources("--config=/file", of: .server)
        start.config = .init(["--cluster-init", "--restore=/a", "--as-copy"])
        #expect(start.merged().flags.names == ["config", "cluster-init", "restore", "as-copy"])
        for _ in 1...2 {
            start.remembered = start.merged().remembered
            #expect(start.merged().flags.names == ["config", "cluster-init"])
        }
        start.config = .init(["--cluster-init", "--restore=/b"])
        #expect(start.merged().flags.value(of: "restore") == "/b")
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
            first.remembered.origins = Dictionary(
                first.remembered.flags.map { ($0.name, .commandLine) }, uniquingKeysWith: { $1 })
            let merged = first.merged()
            #expect(merged.flags.starts(with: first.commandLine))

            var restart = FlagSources(.start, commandLine: [], workingDirectory: "/elsewhere")
            (restart.config, restart.remembered) = (first.config, merged.remembered)
            #expect(restart.configPath == (isGiven ? "/here/new" : "/old"))
            var again = first
            again.remembered = merged.remembered
            let order = isGiven ? [typed, file, kind, last] : [typed, kind, last, file]
            for result in [merged, restart.merged(), again.merged()] {
                #expect(
                    Set(result.remembered.flags) == Set(merged.remembered.flags), "seed \(seed)")
                for name in names {
                    let wanted = order.map { $0.values(of: name) }.first { !$0.isEmpty } ?? []
                    #expect(result.flags.values(of: name) == wanted, "seed \(seed)")
                }
            }
        }
    }

    /// A model in which each setting has one value, which the latest change decides.
    @Test(arguments: UInt64(1)...50)
    func aSettingStaysUntilItIsChangedOrForgotten(seed: UInt64) {
        var random = SeededRandom(seed: seed)
        let names = ["disable", "api-port", "dns-upstream"]
        var (saved, file) = (RememberedFlags(), [String: String]())
        var (typed, values): (Set<String>, [String: String]) = ([], [:])
        for round in 0..<30 {
            let (name, value) = (names[random.below(names.count)], "\(round)")
            var line: [GivenFlag] = round == 0 ? ["--config=/c"] : []
            switch random.below(6) {
            case 0:
                line.append(GivenFlag(name: name, value: value))
                values[name] = value
                typed.insert(name)
            case 1:
                (file[name], values[name]) = (value, value)
                typed.remove(name)
            case 2:
                file[name] = nil
                if !typed.contains(name) { values[name] = nil }
            case 3:
                line.append(GivenFlag(name: "forget", value: name))
                values[name] = file[name]
                typed.remove(name)
            case 4:
                line.append("--config=/c")
                values.merge(file) { $1 }
                typed.subtract(file.keys)
            default: break
            }
            var start = FlagSources(.up, commandLine: line, workingDirectory: "/")
            start.config = .init(file.map { GivenFlag(name: $0, value: $1) })
            start.remembered = saved
            let merged = start.merged()
            for name in names { #expect(merged.flags.value(of: name) == values[name], "\(round)") }
            saved = merged.remembered
        }
    }

    @Test func askingForKubernetesEndsAStoreAlone() {
        for (flag, ends) in [
            ("--nodes=1", true), ("--runtime=process", true), ("--nodes=0", false),
        ] {
            var local = sources(GivenFlag(written: flag))
            local.remembered = RememberedFlags(flags: ["--store-only", "--plaintext"])
            #expect(local.merged().flags.count == (ends ? 1 : 3), "\(flag)")
        }
    }

    @Test func noTokenIsSaved() throws {
        var all = sources("--config=/a", of: .agent)
        all.config = .init(["--token=hidden", "--disable=dns"])
        let text = String(decoding: try JoinCoding.encode(all.merged().remembered), as: UTF8.self)
        #expect(text.contains("dns") && !text.contains("hidden"))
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
        #expect(
            all.merged().remembered.flags == [
                "--plugin=/here/p", "--manifests=/project/m", "--config=/a",
            ])
    }

    @Test func aRejoinOutdatesHowTheFileJoins() {
        var all = sources("--rejoin", "--token=new", "--config=/a", of: .server)
        all.config = .init(["--cluster-init", "--token-file=/old", "--archive"])
        #expect(all.merged().flags == all.commandLine + ["--archive"])
    }
}
