import Catalogue

/// The order of a move, as a pure state machine.
///
/// Only `commit` changes which copy is in use, and the store accepts it only under the hold. The
/// record exists before anything is held or stopped and until all that is undone, so a server can
/// take over at any point.
package enum MoveStep: Sendable {
    /// Copy while the pods run.
    case copy
    /// Store the record, and keep renewing it.
    case announce
    /// Keep new pods from the volumes. It is never repeated: once the hold has been lifted, the
    /// copy may be stale.
    case hold
    /// Add the pods that have no controller to the record.
    case remember
    /// Delete the pods, and wait until they have ended.
    case stop
    case copyRest
    case commit
    /// End the hold. From then on, a commit that is still on its way is refused.
    case lift
    /// Create the record's pods again.
    case restart
    /// Remove the record.
    case forget

    package static let first: MoveStep = .copy
    /// Where a server begins with a record that is no longer renewed.
    package static let takeover: MoveStep = .lift

    /// Nil at the end. A step that failed may still have had its effect.
    package func next(succeeded: Bool) -> MoveStep? {
        switch self {
        case .copy: succeeded ? .announce : nil
        case .announce: succeeded ? .hold : .forget
        // A hold that is still on its way would outlast the record, so a server lifts it later.
        case .hold: succeeded ? .remember : nil
        case .remember: succeeded ? .stop : .lift
        case .stop: succeeded ? .copyRest : .lift
        case .copyRest: succeeded ? .commit : .lift
        case .commit: .lift
        case .lift: succeeded ? .restart : nil
        case .restart: succeeded ? .forget : nil
        case .forget: nil
        }
    }

    /// Performs this step and those that follow from it. Returns the failures in their order.
    func run(_ perform: (MoveStep) throws -> Void) -> [(step: MoveStep, error: any Error)] {
        do { try perform(self) } catch {
            return [(self, error)] + (next(succeeded: false)?.run(perform) ?? [])
        }
        return next(succeeded: true)?.run(perform) ?? []
    }
}
