import CRI
import Testing

@Suite struct DatabaseDamageTests {
    private static let bolt = "go.etcd.io/bbolt.(*DB).View(0x1)\n\tgo.etcd.io/bbolt/db.go:1\n"
    private static let other = "github.com/containerd/containerd/metadata.read()\n\ta.go:1\n"
    private static let head = "\n\ngoroutine 1 [running]:\nruntime.throw({0x1})\n\truntime/a.go:1\n"
    private static let plugin =
        " msg=\"failed to load plugin io.containerd.metadata.v1.bolt\" error="

    @Test(arguments: [
        "panic: invalid freelist page: 0\(head)\(bolt)\(other)", "fatal error: fault\(head)\(bolt)",
        "\(plugin)\"invalid database\"",
    ]) func damageIsRecognized(output: String) {
        #expect(DatabaseDamage.isCause(ofExit: output))
    }

    @Test(arguments: [
        ("missing parent \"k8s.io/2/sha256:ID\" bucket: not found", true),
        ("failed to rename: rename /d/snapshots/new-12 /d/snapshots/1: file exists", true),
        ("rename /d/snapshots/new-12 /d/snapshots/1: no space left on device", false),
        ("parent snapshot sha256:ID does not exist: not found", false),
    ]) func `Databases that disagree are damaged`(error: String, isDamage: Bool) {
        #expect(DatabaseDamage.isInconsistent(in: error) == isDamage)
    }

    @Test(arguments: [
        "", "panic: nil pointer\(head)\(other)\(bolt)", "SIGQUIT: quit\(head)\(bolt)",
        "fatal error: out of memory\(head)\(bolt)", "\(plugin)\"no space left on device\"",
        "failed to open database file: permission denied",
        "failed to pull: database file: checksum error",
    ]) func otherFailuresAreNoDamage(output: String) {
        #expect(!DatabaseDamage.isCause(ofExit: output))
    }
}
