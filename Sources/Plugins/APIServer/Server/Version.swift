import Basics
import Documents
import Objects

/// What `/version` and `/healthz` and their like say.
enum ServerVersion {
    #if arch(arm64)
        private static let platform: String = "linux/arm64"
    #else
        private static let platform: String = "linux/amd64"
    #endif

    static let json: JSON = [
        "major": "1", "minor": "36", "emulationMajor": "1", "emulationMinor": "36",
        "minCompatibilityMajor": "1", "minCompatibilityMinor": "35",
        "gitVersion": .string(MartletVersion.gitVersion), "gitCommit": "", "gitTreeState": "clean",
        "buildDate": "1970-01-01T00:00:00Z", "goVersion": "none", "compiler": "swift",
        "platform": .string(platform),
    ]
}
