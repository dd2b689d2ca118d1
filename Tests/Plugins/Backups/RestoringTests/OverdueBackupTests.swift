import Destinations
import HostFiles
import TestSupport
import Testing

struct OverdueBackupTests {
    @Test(.timeLimit(.minutes(2))) func aStepThatHangsIsReportedMeanwhile() async throws {
        let folder = TemporaryDirectory()
        let failures = BackupFailures(DataDirectory(folder.path))
        try await failures.watch("backups", seconds: .max) {}
        #expect(try failures.all().isEmpty)
        try await failures.watch("backups", seconds: 0) {
            while try failures.all().isEmpty { try await Task.sleep(for: .milliseconds(5)) }
        }
        #expect(try failures.reason("backups")?.contains("overdue") == true)
        withExtendedLifetime(folder) {}
    }
}
