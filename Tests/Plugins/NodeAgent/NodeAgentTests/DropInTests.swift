import Basics
import CRI
import Testing

@Suite struct DropInTests {
    private static let cri: String = #"plugins."io.containerd.grpc.v1.cri""#
    private static let sample: String = """
        a = 'x # y' # z\r
        b.'c.d' = {e = [1, # one
          "]\\"",], f = \"""
        g\"""}
        [[h.i]]
        j = true
        [[h.i]]
        k = [{l = -1}]
        """

    private func merged(_ text: String) throws -> TOMLSettings {
        let base = try TOMLSettings("root = '/r'\n\(Self.cri).enable_cdi = true", file: "base")
        return try base.merging(DropIns.additions(in: TOMLSettings(text, file: "f"), to: base))
    }

    @Test func `Every way to write a key gives its whole name`() throws {
        let expected: [[String]: String] = [
            ["a"]: #""x # y""#, ["b", "c.d", "e"]: #"[1, "]\""]"#,
            ["b", "c.d", "f"]: #""g""#, ["h", "i"]: "[{j = true}, {k = [{l = -1}]}]",
        ]
        #expect(try TOMLSettings(Self.sample, file: "f").values.mapValues(\.text) == expected)
    }

    @Test func `Whatever is read is written so that it reads the same`() throws {
        var accepted: Int = 0
        for seed in UInt64(0)..<500 {
            var random = SeededRandom(seed: seed)
            var bytes = Bytes(Self.sample.utf8)
            bytes[random.below(bytes.count)] = bytes[random.below(bytes.count)]
            let text = String(decoding: bytes, as: UTF8.self)
            guard let first = try? TOMLSettings(text, file: "f") else { continue }
            accepted += 1
            let second = try TOMLSettings(first.text, file: "f")
            #expect(first.values.mapValues(\.text) == second.values.mapValues(\.text), "\(seed)")
        }
        #expect(accepted > 50)
    }

    @Test func `A string is the same however it is quoted`() throws {
        let text: String = #"a = 'x\y'"# + "\n" + #"b = "x\\\u0079""# + "\n" + #"c = "\u007f""#
        let values = try TOMLSettings(text, file: "f").values.mapValues(\.text)
        #expect(values == [["a"]: #""x\\y""#, ["b"]: #""x\\y""#, ["c"]: #""\u007f""#])
    }

    @Test func `A key with very many parts is refused`() {
        #expect(throws: ConfigurationError.self) {
            try TOMLSettings(String(repeating: "a.", count: 500_000) + "a = 1", file: "f")
        }
    }

    @Test func `A file of version 3 adds to the same plugin`() throws {
        let text: String = """
            version = 3
            root = "/r"
            plugins.'io.containerd.cri.v1.runtime'.x = 1
            plugins.'io.containerd.cri.v1.images'.max_concurrent_downloads = 9
            """
        let rest: String = "enable_cdi = true\nmax_concurrent_downloads = 9\nx = 1\n"
        #expect(try merged(text).text == "root = \"/r\"\n[\(Self.cri)]\n" + rest)
    }

    @Test func `A file of version 4 adds to the tables that its plugins come from`() throws {
        let text: String = """
            version = 4
            [plugins]
            'io.containerd.server.v1.grpc'.max_recv_message_size = 1
            'io.containerd.server.v1.grpc-tcp' = {address = 'a', max_recv_message_size = 1}
            'io.containerd.server.v1.metrics'.address = 'b'
            'io.containerd.cri.v1.runtime'.stats_collect_period = '2s'
            'io.containerd.cri.v1.images'.stats_collect_period = 3
            """
        let file = try TOMLSettings(text, file: "f")
        let additions: TOMLSettings = try DropIns.additions(in: file, to: TOMLSettings())
        #expect(
            additions.text == """
                [grpc]
                max_recv_message_size = 1
                tcp_address = "a"
                [metrics]
                address = "b"
                [plugins."io.containerd.cri.v1.runtime"]
                stats_collect_period = "2s"
                [\(Self.cri)]
                stats_collect_period = 3

                """)
        // containerd 2.3 prints its configuration in that version, whichever it has read.
        try DropIns.requireKnown(additions, in: file)
    }

    @Test func `A file may leave the CNI folders empty, but not change them`() throws {
        let key: String = Self.cri + ".cni.bin_dirs = "
        let empty: String = "\(key)[]\n\(Self.cri).cni.bin_dir = ''"
        let base = try TOMLSettings(key + "['/a']", file: "base")
        let same = try DropIns.additions(in: TOMLSettings(empty, file: "f"), to: base)
        #expect(same.values.isEmpty)
        #expect(throws: ConfigurationError.self) {
            try DropIns.additions(in: TOMLSettings(key + "['/b']", file: "f"), to: base)
        }
    }

    @Test(arguments: [
        ("", "enable_cdi", "bin_dir bin_dirs disable_cgroup enable_cdi root"),
        ("version = 2", "cni.bin_dir", "bin_dir bin_dirs disable_cgroup enable_cdi root"),
        ("version = 3", "enable_cdi cni.bin_dir", "bin_dir enable_cdi root"),
        ("version = 3", "enable_cdi cni.bin_dir cni.bin_dirs", "bin_dirs enable_cdi root"),
        ("version = 4", "cni.bin_dirs", "bin_dirs root"),
    ])
    func `containerd 2 gets no key of another release`(version: String, has: String, gets: String)
        throws
    {
        func settings(_ head: String, _ table: String, _ keys: String) throws -> TOMLSettings {
            let lines: [String] = keys.split(separator: " ").map { "\(table).\($0) = 1\n" }
            return try TOMLSettings(head + "\n" + lines.joined(), file: "f")
        }
        let all: String = "disable_cgroup enable_cdi cni.bin_dir cni.bin_dirs"
        let fitted: TOMLSettings = DropIns.fitting(
            try settings("root = '/r'", Self.cri, all),
            to: try settings(version, "plugins.'io.containerd.cri.v1.runtime'", has))
        #expect(fitted.values.keys.compactMap(\.last).sorted().joined(separator: " ") == gets)
    }

    @Test(arguments: [
        "root = '/other'", "version = 1", "a = b", "a = 'b", "[a", "a = 1 2", "plugins = 1",
        "root.a = 1", "first = 2", "a.SystemdCgroup = true", "\(cri).registry.configs.a.b = 'c'",
        "a = " + String(repeating: "[", count: 40), String(repeating: "a.", count: 40) + "a = 1",
        "a = 1 é", "[[[", "a = 01", "version = 5",
        "plugins.'io.containerd.server.v1.grpc'.address = '/other'",
        "plugins = {'io.containerd.server.v1.grpc'.max_a = 1,"
            + " 'io.containerd.server.v1.grpc-tcp'.max_a = 2}",
    ])
    func `A refusal names the file and the line`(text: String) throws {
        let error = try #require(throws: ConfigurationError.self) {
            try merged("first = 1\n" + text)
        }
        #expect(error.description.hasPrefix("f: line 2: "))
    }
}
