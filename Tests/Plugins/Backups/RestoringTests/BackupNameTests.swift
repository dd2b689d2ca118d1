import Basics
import Catalogue
import Destinations
import Restoring
import Testing

@Suite struct BackupNameTests {
    private func name(_ seconds: Int64, _ series: String = "s1-0a") -> BackupName {
        BackupName(time: WallTime(seconds: 1_700_000_000 + seconds), series: series, revision: nil)
    }

    @Test func namesAreReadBack() {
        #expect(name(0).text == "20231114T221320Z-s1-0a.backup")
        #expect(BackupName(name(0).text) == name(0))
        #expect(BackupName(name(0).text + ".age") == name(0))
        for other in ["", ".backup", "my-own-file-with-a-long-name.backup", name(0).text + ".new"] {
            #expect(BackupName(other) == nil)
        }
    }

    @Test(arguments: ["s1", "a.r1", "a.r1-volumes"], ["", "-volumes", "-manual"])
    func aNameTellsItsRevision(server: String, mark: String) {
        for revision: Int64? in [nil, 7, .max] {
            let made = BackupName(
                time: name(0).time, series: "\(server)-0a\(mark)", revision: revision)
            #expect(BackupName(made.text) == made)
            #expect(BackupCandidate(named: made.text)?.server == server)
        }
    }

    @Test func remotesAreShownWithoutCredentials() {
        let remote = BackupRemote(":s3,endpoint='http://h:9000',secret_access_key=a/b:bucket/c")
        #expect(remote?.appending("f").description == ":s3:bucket/c/f")
        #expect(BackupRemote("s3:")?.appending("f").description == "s3:f")
        for local in ["file", "./a:b", "/a:b", ""] { #expect(BackupRemote(local) == nil) }
    }
}
