import Basics
import Documents
import Objects
import Testing

/// 9 MB in all, so that the end of a protobuf list is encoded twice.
@Test func `Streamed lists equal the objects that were created`() async throws {
    let cluster = try await TestCluster()
    var created: [JSON] = []
    for number in 1000..<1300 {
        let data: JSON = ["a": .string(String(repeating: "x", count: 30_000))]
        created.append(
            try await cluster.create(
                TestCluster.configMaps, TestCluster.configMap("c\(number)", ["all": "yes"], data)))
    }
    for index in created.indices {
        for key in ["kind", "apiVersion"] { created[index][key] = nil }
    }
    for query in ["", "?labelSelector=all%3Dyes", "?limit=400", "?resourceVersion=1"] {
        let path = TestCluster.configMaps + query
        let list = await cluster.ask("GET", path).json
        let hasAll = list["items"] == .array(created)
        #expect(hasAll, "\(query)")
        #expect(list.path("metadata", "continue") == nil)
        let protobuf = await cluster.ask("GET", path, accept: "application/vnd.kubernetes.protobuf")
        let isSame = protobuf.body == ProtobufEncoder(list)?.bytes
        #expect(isSame, "\(query)")
        let table = await cluster.ask(
            "GET", path, accept: "application/json;as=Table;g=meta.k8s.io;v=v1")
        #expect(
            table.json["rows"]?.elements.map { $0["cells"]?[0] }
                == created.map { $0.path("metadata", "name") })
    }
}
