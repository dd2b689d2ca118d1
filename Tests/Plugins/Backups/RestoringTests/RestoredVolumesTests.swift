import Backup
import Testing
import VolumeCopies

struct RestoredVolumesTests {
    @Test func aVolumeThatFailsDoesNotHoldUpTheOthers() async {
        var (taken, message) = ([String](), "")
        do {
            try await RestoredVolumes.takeEach(["a", "b", "c"]) { name in
                if name == "a" { throw BackupError("no room") }
                taken.append(name)
            }
        } catch {
            message = "\(error)"
        }
        #expect(taken == ["b", "c"])
        #expect(message == "a: no room")
    }
}
