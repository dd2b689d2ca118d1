import Documents
import Kinds
import Objects
import Testing

@Test func `What nothing acts on is named in a warning`() {
    let pod: JSON = ["topologySpreadConstraints": [["labelSelector": [:]]]]
    let job: JSON = ["spec": ["template": ["spec": pod]]]
    let warnings = Strategy.warnings(.job, job, old: nil)
    #expect(warnings.first?.hasSuffix("Martlet's scheduler does not enforce this") == true)
    #expect(warnings.last == "the object is stored, but Martlet does not implement Jobs")
    #expect(Strategy.warnings(.job, job, old: job).isEmpty)
}
