import PodRuntime
import Testing

@Suite struct VolatileOverlayTests {
    @Test(arguments: [
        ("1.6.20~ds1", false), ("1.6.36", false), ("v1.7.4", false), ("1.7.18", false), ("", false),
        ("v1.7.19", true), ("1.7.24~ds1", true), ("2.0.0-rc.1", true), ("2.1.9+unknown", true),
    ])
    func `Only a containerd that can mount them safely gets them`(version: String, isUsed: Bool) {
        #expect(
            VolatileOverlays.areUsed(snapshotter: "overlayfs", containerd: version, kernel: "6.1.0")
                == isUsed)
    }

    @Test(arguments: [("4.18.0-553.el8", false), ("5.4.0", false), ("5.10.0-8-amd64\n", true)])
    func `The kernel and the snapshotter must have the option`(kernel: String, isUsed: Bool) {
        for snapshotter in ["overlayfs", "native", nil] {
            #expect(
                VolatileOverlays.areUsed(
                    snapshotter: snapshotter, containerd: "2.1.0", kernel: kernel)
                    == (isUsed && snapshotter == "overlayfs"))
        }
    }
}
