import Basics
import Documents
import HostState
import KernelState
import Kinds
import Testing

struct ContentTests {
    @Test func `The order of rules counts, and that of elements does not`() {
        func content(rules: Bytes = [1, 2], elements: Bytes = [1, 2], flags: UInt8 = 0)
            -> TableContent
        {
            var content = TableContent()
            content.add(.init(.table, "t", [flags]))
            for rule in rules { content.add(.init(.rule, "c", [rule])) }
            for element in elements { content.add(.init(.elements, "s", [element])) }
            return content
        }
        #expect(content(elements: [2, 1]).difference(from: content()) == nil)
        #expect(content(rules: [2, 1]).difference(from: content()) == "the chain c")
        #expect(content(flags: 1).difference(from: content()) == "its flags")
        for other: Bytes in [[], [1], [1, 3], [1, 2, 2]] {
            #expect(content(rules: other).difference(from: content()) == "the chain c")
            #expect(content(elements: other).difference(from: content()) == "the set s")
        }
    }

    @Test func `A script equals what iptables-save prints, and no edit of that`() {
        let script = """
            *nat
            :MT-A - [0:0]
            -A MT-A ! -s 10.244.0.0/16 -j MARK --or-mark 0x4000
            -A MT-A -s 0.0.0.0/0 -d 10.96.0.1 -p tcp --dport 80 -m comment --comment a/b -j MT-B
            -A MT-A -m statistic --mode random --probability \(1.0 / 3) -m recent --name n --set
            -I OUTPUT -j MT-A
            """
        let saved = """
            *nat
            :DOCKER - [0:0]
            :MT-A - [7:9]
            -A OUTPUT -j DOCKER
            -A OUTPUT -j MT-A
            -A MT-A ! -s 10.244.0.0/16 -j MARK --set-xmark 0x4000/0x4000
            -A MT-A -d 10.96.0.1/32 -p tcp -m tcp --dport 80 -m comment --comment "a/b" -j MT-B
            -A MT-A -m statistic --mode random --probability 0.33333333349 -m recent --set \
            --name n --mask 255.255.255.255 --rsource
            """
        func content(_ text: String) -> IptablesContent {
            IptablesContent(text.split(separator: "\n").map(String.init), prefix: "MT-") { _ in
                false
            }
        }
        #expect(content(saved).difference(from: content(script)) == nil)
        for (old, new) in [
            ("! ", ""), (" 80", " 81"), ("/32", "/24"), ("0.33", "0.5"), ("-A OUTPUT -j MT-A", ""),
            (":DOCKER", ":MT-OLD"), ("*nat", "*raw"), ("-A OUTPUT -j DOCKER", "-A MT-A -j RETURN"),
        ] {
            #expect(
                content(saved.replacing(old, with: new)).difference(from: content(script)) != nil)
        }
    }

    @Test func `A message that is cut short gives only its whole attributes`() {
        let bytes = Attributes.encode(1, text: "abcd") + Attributes.encode(2, bigEndian: 258)
        for length in 0...bytes.count {
            let attributes = Attributes(bytes.prefix(length))
            #expect(attributes.text(1) == (length >= 9 ? "abcd" : nil))
            #expect(attributes.bigEndian(2) == (length == bytes.count ? 258 : nil))
        }
    }

    @Test func `Host ports come from the records of any runtime, and no text gets into a rule`()
        throws
    {
        let ports: JSON = [
            ["HostPort": 25, "ContainerPort": 2_525, "Protocol": "tcp", "HostIP": ""],
            ["hostPort": 53, "containerPort": 54, "protocol": "UDP", "hostIP": "192.0.2.1"],
            ["hostPort": 70_000, "containerPort": 1, "protocol": "tcp"],
            ["hostPort": 1, "containerPort": 1, "protocol": "tcp", "hostIP": "x; flush ruleset"],
        ]
        let result: JSON = ["ips": [["address": "10.244.1.2/24"], ["address": "fd44::2/64"]]]
        let mappings = PortMapping.all(
            inCNIRecord: ["capabilityArgs": ["portMappings": ports], "result": result])
        func rules(_ range: String) throws -> [String]? {
            PortMapping.script(
                mappings, table: TableName(.ipv4, "t"), pods: try #require(IPNetwork(range)),
                hostAddresses: ["192.0.2.1", "fd44::1"].compactMap { IPAddress($0) }
            )?.filter { $0.contains("dnat") }
        }
        let expected = [
            "tcp dport 25 dnat to 10.244.1.2:2525",
            "ip daddr 192.0.2.1 udp dport 53 dnat to 10.244.1.2:54",
        ]
        #expect(try rules("10.244.1.0/24") == expected)
        #expect(try rules("fd44::/64") == ["tcp dport 25 dnat to [fd44::2]:2525"])
        #expect(try rules("10.244.2.0/24") == nil)
    }
}
