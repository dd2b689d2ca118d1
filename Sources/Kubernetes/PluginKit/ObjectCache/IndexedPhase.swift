/// A pod's phase, in one byte. Schedulers and kubectl select by it.
public enum IndexedPhase: String, Sendable {
    case pending = "Pending"
    case running = "Running"
    case succeeded = "Succeeded"
    case failed = "Failed"
}
