import AgentCore
import Basics
import Kinds

/// A node's CSI driver and its device plugin, with the mounts that they have made.
///
/// The driver is as careless as real ones can be: a call waits only for its own repetitions, so an
/// unstage that comes during a stage finds nothing to undo.
package final class SimulatedDrivers {
    package enum Trouble {
        /// It takes up to 100 seconds.
        case slow
        /// It is refused, or fails with or without having done its work.
        case failed
        /// It does its work within 200 seconds, and the answer never comes.
        case lost
    }

    private struct Call {
        let number: Int
        let handle: String
        let isUndo: Bool
        let end: MonotonicTime
    }

    package static let name: String = "disk.example"
    package static let resource: String = "example.com/widget"
    package static let deviceCount: Int = 120

    private static let offer = DeviceOffer(healthy: Set((0..<deviceCount).map { "widget-\($0)" }))

    /// Asked for each call.
    package var trouble: (() -> Trouble?)?
    /// Called with a volume's handle when it has been staged.
    package var onStage: ((String) -> Void)?
    /// Called with a volume's handle when a call meets one in the opposite direction.
    package var onOverlap: ((String) -> Void)?
    /// The handles of the staged volumes.
    package private(set) var staged: Set<String> = []
    /// The handles of the published volumes, by path.
    package private(set) var published: [String: String] = [:]
    var isPluginUp: Bool = true

    private let timeline: Timeline
    private var calls: [Call] = []
    private var count: Int = 0

    init(_ timeline: Timeline) { self.timeline = timeline }

    /// Whether a call is at work.
    package var isBusy: Bool { !calls.isEmpty }

    var offers: [String: DeviceOffer] { isPluginUp ? [Self.resource: Self.offer] : [:] }

    func mounted(among paths: [String]) -> DriverAnswer {
        .mounted(Set(paths.filter { published[$0] != nil }))
    }

    /// The calls go on, but not for longer than an agent would have waited.
    func loseCaller() {
        let limit: MonotonicTime = timeline.now.advanced(milliseconds: 110_000)
        calls.removeAll { $0.end > limit }
    }

    func reboot() { (staged, published, calls) = ([], [:], []) }

    /// Takes a call that stages, publishes, or undoes either.
    func take(_ call: DriverCall, _ answer: @escaping (Result<DriverAnswer, DriverFailure>) -> Void)
    {
        let (handle, isUndo): (String, Bool) =
            switch call {
            case .stage(let volume), .publish(let volume, _): (volume.identity.handle, false)
            case .unpublish(let volume, _), .unstage(let volume, _): (volume.handle, true)
            default: preconditionFailure("the simulated driver has no such call")
            }
        let earlier: [Call] = calls.filter { $0.handle == handle }
        if earlier.contains(where: { $0.isUndo != isUndo }) { onOverlap?(handle) }
        let trouble: Trouble? = trouble?()
        let longest: Int = trouble == .slow ? 100_000 : trouble == .lost ? 200_000 : 20
        var end: MonotonicTime = timeline.now.advanced(milliseconds: timeline.jitter(longest))
        for other in earlier where other.isUndo == isUndo { end = max(end, other.end) }
        count += 1
        let number: Int = count
        calls.append(Call(number: number, handle: handle, isUndo: isUndo, end: end))
        let limit = UInt64(clamping: DriverCall.driverDeadline.wholeMilliseconds)
        let timesOut: Bool = trouble == .lost || end.milliseconds(since: timeline.now) >= limit
        timeline.at(end) {
            guard let index: Int = self.calls.firstIndex(where: { $0.number == number }) else {
                return
            }
            self.calls.remove(at: index)
            let result = self.complete(call, fails: trouble == .failed)
            if !timesOut { answer(result) }
        }
        guard timesOut else { return }
        timeline.after(limit) { answer(.failure(self.failure(call, "no answer", .unknown))) }
    }

    private func complete(_ call: DriverCall, fails: Bool) -> Result<DriverAnswer, DriverFailure> {
        if fails, timeline.random.chance(1, in: 2) {
            let kind: DriverFailure.Kind = timeline.random.chance(1, in: 2) ? .refused : .unknown
            return .failure(failure(call, "the driver has done nothing", kind))
        }
        switch call {
        case .stage(let volume):
            staged.insert(volume.identity.handle)
            onStage?(volume.identity.handle)
        case .publish(let volume, _):
            guard staged.contains(volume.identity.handle) else {
                return .failure(failure(call, "the volume is not staged", .refused))
            }
            published[volume.target] = volume.identity.handle
        case .unpublish(_, let path): published[path] = nil
        case .unstage(let volume, _): staged.remove(volume.handle)
        default: break
        }
        return fails ? .failure(failure(call, "the connection broke", .unknown)) : .success(.done)
    }

    private func failure(_ call: DriverCall, _ text: String, _ kind: DriverFailure.Kind)
        -> DriverFailure
    {
        let isUnmounted: Bool =
            switch call {
            // As with a block volume, whose staging path is never a mount point.
            case .stage, .unstage: true
            case .unpublish(_, let path): published[path] == nil
            default: false
            }
        return DriverFailure(text, kind: kind, isUnmounted: isUnmounted)
    }
}
