import Documents
import Kinds
import Objects
import Testing

@Test func `A selectable field is checked even if its schema is invalid`() throws {
    func rejected(_ type: String, in parent: String = "object") throws -> [String] {
        let definition = """
            metadata: {name: hats.example.com}
            spec:
              group: example.com
              scope: Cluster
              names: {kind: Hat, plural: hats}
              versions:
              - name: v1
                storage: true
                selectableFields: [{jsonPath: .spec.mode}]
                schema:
                  openAPIV3Schema:
                    type: object
                    properties: {spec: {type: \(parent), properties: {mode: {type: \(type)}}}}
            """
        return try rejectedFields { try create(.customResourceDefinition, definition) }
    }
    let field = "spec.selectableFields[0].jsonPath"
    #expect(try rejected("string").isEmpty)
    #expect(try rejected("other").contains(field))
    #expect(try !rejected("string", in: "other").contains(field))
}

@Test func `The data of a revision is compared by value`() throws {
    let old = try create(.controllerRevision, "{revision: 1, data: {spec: {}}}")
    func merged(_ data: JSON) throws -> JSON {
        try update(.controllerRevision, old) { $0 = MergePatch.apply(["data": data], to: $0) }
    }
    #expect(try merged([:])["data"] == old["data"])
    #expect(try rejectedFields { try merged(["spec": .null]) } == ["data"])
}
