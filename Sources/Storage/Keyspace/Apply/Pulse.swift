/// Tells whoever applies entries that the work goes on, however long one entry takes.
///
/// Every key that is passed, put or deleted is a step. A thread that hangs in the disk makes none.
public final class Pulse {
    private static let stepsPerBeat: UInt = 32

    let beat: () -> Void
    private var steps: UInt = 0

    /// - Parameter beat: called within the write transaction, so it must not use the keyspace.
    public init(_ beat: @escaping () -> Void) {
        self.beat = beat
    }

    func step() {
        steps &+= 1
        if steps.isMultiple(of: Self.stepsPerBeat) { beat() }
    }
}
