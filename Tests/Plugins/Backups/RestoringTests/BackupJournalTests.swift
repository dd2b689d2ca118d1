import Basics
import Destinations
import Host
import HostFiles
import Testing

@Suite final class BackupJournalTests {
    private let path = "/tmp/martlet-journal-\(UInt64.random(in: .min ... .max))"

    deinit { Files.remove(path) }

    @Test(arguments: 1...8 as ClosedRange<UInt64>)
    func aServerThatLooksOnlyAfterAChangeMissesNothing(seed: UInt64) throws {
        var random = SeededRandom(seed: seed)
        let (directory, file) = (DataDirectory(path), path + "/backup-journal.json")
        try Files.makeDirectories(path)
        var seen = try BackupJournal.acceptRequest(directory)
        var skipped = 0
        for _ in 0..<40 {
            switch random.below(6) {
            case 0, 1: _ = try? BackupJournal.update(directory) { $0.requested += 1 }
            case 2: Files.remove(file)
            case 3: try Files.write(Bytes("{".utf8), to: file)
            default: break
            }
            let isOutdated = seen.isOutdated(in: directory)
            let plain = try? BackupJournal.acceptRequest(directory)
            if isOutdated {
                seen = plain ?? seen
            } else {
                #expect(plain == seen)
                skipped += 1
            }
            #expect(seen.accepted == seen.requested)
        }
        #expect(skipped > 0)
    }
}
