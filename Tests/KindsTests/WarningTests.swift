import Documents
import Kinds
import Objects
import Testing

@Test func `What nothing acts on is named in a warning`() {
    let pod: JSON = ["resourceClaims": [["name": "gpu"]]]
    let job: JSON = ["spec": ["template": ["spec": pod]]]
    let warnings = Strategy.warnings(.job, job, old: nil)
    #expect(warnings.first?.hasSuffix("is not implemented by Martlet") == true)
    let stored = Strategy.warnings(.volumeAttachment, [:], old: nil)
    #expect(stored.last == "the object is stored, but Martlet does not implement CSI")
    #expect(Strategy.warnings(.job, job, old: job).isEmpty)
}
