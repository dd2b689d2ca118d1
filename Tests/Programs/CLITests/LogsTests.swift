import Basics
import CLI
import Host
import HostFiles
import Supervisor
import TestSupport
import Testing

struct LogsTests {
    private let folder = TemporaryDirectory()

    private func logs(_ runtime: RuntimeSettings.Kind) throws -> [ComponentLog] {
        var host = StoredHost(empty: DataDirectory("/cluster"))
        var (shape, random) = (ClusterShape(), SeededRandom(seed: 1))
        (shape.replicaCount, shape.nodeCount) = (1, 1)
        host.layoutFile = .present(ClusterLayout.new(shape, random: &random))
        var file = HostFile()
        file.runtime = RuntimeSettings(kind: runtime)
        host.hostFile = .present(file)
        return try ComponentLog.all(of: host, hasSupervisorLog: runtime == .containerd)
    }

    @Test func aComponentIsChosenByName() throws {
        let all = try logs(.containerd)
        let own = ["up.log", "replica-1/server.log", "node-1/agent.log", "network/network.log"]
        #expect(try ComponentLog.select(nil, among: all).map(\.path) == own)
        let containerd = try ComponentLog.select("node-1/containerd", among: all)
        #expect(containerd.map(\.path) == ["node-1/containerd.log"])
    }

    @Test func anUnknownComponentListsTheOthers() throws {
        let all = try logs(.process)
        let error = #expect(throws: HostError.self) {
            try ComponentLog.select("../pki", among: all)
        }
        #expect(error?.message.contains("it has replica-1, node-1, network.") == true)
    }

    @Test func aDamagedClusterHasTheLogsThatAreThere() {
        let files: [String] = ["up.log", "node-1/agent.log", "node-1/containerd.log"]
        let found: [ComponentLog] = ComponentLog.found(
            in: ["node-1", "pki"], exists: files.contains)
        #expect(found.map(\.name) == ["supervisor", "node-1", "node-1/containerd"])
        #expect(found.map(\.path) == files)
    }

    @Test func aReaderMissesNoLineAndRepeatsNone() throws {
        let reader = LogReader(path: folder.path + "/log")
        #expect(try reader.newLines() == [])
        try folder.write("log", Bytes("one\n\ntw".utf8))
        #expect(try reader.newLines() == ["one", ""])
        #expect(try reader.newLines() == [])

        try folder.write("log", Bytes("one\n\ntwo\nthree\n".utf8))
        LogRotation(bytesMax: 12).rotateIfFull(reader.path)
        try folder.write("log", Bytes("4\n5".utf8))
        #expect(try reader.newLines() == ["two", "three", "4"])

        try folder.delete("log")
        try folder.write("log", Bytes("a new start\nend".utf8))
        #expect(try reader.newLines(withUnfinished: true) == ["5", "a new start", "end"])
    }

    @Test func aReaderCanBeginAtTheEnd() throws {
        try folder.write("log", Bytes("old\n".utf8))
        let reader = LogReader(path: folder.path + "/log", skipsPresentLines: true)
        let early = LogReader(path: folder.path + "/later", skipsPresentLines: true)
        for name in ["log", "later"] { try folder.write(name, Bytes("old\nnew\n".utf8)) }
        #expect(try reader.newLines() == ["new"])
        #expect(try early.newLines() == ["old", "new"])
    }

    @Test(arguments: [
        ("2026-01-02T03:04:05Z ready", "<6>agent: 2026-01-02T03:04:05Z ready"),
        ("2026-01-02T03:04:05Z warning: a", "<4>agent: 2026-01-02T03:04:05Z warning: a"),
        ("2026-01-02T03:04:05Z an error: a", "<6>agent: 2026-01-02T03:04:05Z an error: a"),
        ("error: no disk", "<3>agent: error: no disk"),
        ("<0>from a client", "<6>agent: <0>from a client"), ("", "<6>agent: "),
        (#"{"level":"error"}"#, #"<3>{"level":"error","component":"agent"}"#),
    ])
    func theJournalGetsALineWithItsPriority(line: String, entry: String) {
        #expect(
            String(decoding: JournalRelay.entry(line, of: "agent"), as: UTF8.self) == entry + "\n")
    }

    @Test func anUnreadableLogIsNotAnEmptyOne() throws {
        try folder.makeDirectory("log")
        #expect(throws: HostError.self) { try LogReader(path: folder.path + "/log").newLines() }
    }
}
