/// Which of its saved pods a node starts after a reboot, while no server answers.
public enum OfflineStart: String, Sendable, CaseIterable {
    /// Those whose twin on another node could do no harm.
    case safe
    case all
    case none
}
