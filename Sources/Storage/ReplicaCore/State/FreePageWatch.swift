import Basics

/// How near an automatic defragmentation is.
struct FreePageWatch {
    private static let pauseChecks: Int = 120

    /// Checks in a row that found most of the file free; negative during a run and its pause.
    var checks: Int = 0
    var isRunning: Bool = false

    /// The others are told one check before it may begin.
    var isWanted: Bool { checks >= 6 }
    var isDue: Bool { checks >= 7 }

    mutating func beginRun() {
        isRunning = true
        if !Mutant.isOn(.defragmentsWithoutPause) { checks = -Self.pauseChecks }
    }

    func check() throws(BrokenInvariant) {
        try require(
            !isRunning || checks == -Self.pauseChecks, "a whole pause follows a defragmentation")
    }
}
