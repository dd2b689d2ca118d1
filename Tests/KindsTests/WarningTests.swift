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

@Test func `A volume that no node can mount is named in a warning`() {
    func paths(_ spec: JSON) -> [Substring] {
        Strategy.warnings(.persistentVolume, ["spec": spec], old: nil).map {
            $0.prefix { $0 != ":" }
        }
    }
    #expect(paths(["hostPath": ["path": "/data"], "volumeMode": "Filesystem"]).isEmpty)
    #expect(paths(["csi": ["driver": "d"]]) == ["spec.csi"])
    #expect(paths(["nfs": [:], "mountOptions": ["ro"]]) == ["spec.nfs", "spec.mountOptions"])
    #expect(
        paths(["local": [:], "volumeMode": "Block", "persistentVolumeReclaimPolicy": "Recycle"])
            == ["spec.volumeMode", "spec.persistentVolumeReclaimPolicy"])
}

@Test func `An account that limits its Secrets is told that this is deprecated`() {
    let annotations: JSON = ["kubernetes.io/enforce-mountable-secrets": "true"]
    let account: JSON = ["metadata": ["annotations": annotations]]
    #expect(Strategy.warnings(.serviceAccount, account, old: nil).count == 1)
    #expect(Strategy.warnings(.serviceAccount, ["metadata": [:]], old: nil).isEmpty)
}
