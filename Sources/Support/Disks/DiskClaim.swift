import Basics
import Dispatch
import Glibc
import Host

/// The share of a file system's `DiskBudget` that one piece of work has taken. All calls block.
///
/// The host's other work leaves room for what it is about to write, and a node does not count its
/// files towards eviction. Keep it until those files are deleted, or are there to stay.
public final class DiskClaim: Sendable {
    private struct State {
        var ledger: DiskLedger?
        /// Nil until the first step.
        var budget: DiskBudget?
        var freeAtStart: UInt64 = 0
        var takenBytes: UInt64 = 0
        /// `takenBytes` when the budget's thresholds were read.
        var takenAtReading: UInt64 = 0
        var wasRefused: Bool = false
    }

    /// An agent that starts meanwhile may bring other thresholds.
    private static let rereadBytes: UInt64 = 8 << 20

    private let work: DiskWork
    private let folder: String
    private let host: String?
    private let state: Locked<State>

    /// - Parameters:
    ///   - folder: where the work writes. It must exist.
    ///   - host: the data directory; nil if there is none on this machine.
    public init(_ work: DiskWork, in folder: String, host: String?) throws(DiskShortage) {
        var ledger: DiskLedger?
        do throws(FileError) {
            if let host { ledger = try DiskLedger(host: host, folder: folder) }
        } catch {
            throw Self.unknown(folder, error)
        }
        self.work = work
        self.folder = folder
        self.host = host
        state = Locked(State(ledger: ledger))
    }

    /// Whether any step has been refused.
    public var wasRefused: Bool { state.withLock { $0.wasRefused } }

    /// Asks for the next bytes and files, before they are written. What was taken earlier counts
    /// as written. A refusal takes nothing.
    public func take(_ bytes: UInt64, files: UInt64 = 0) throws(DiskShortage) {
        try state.withLock { state throws(DiskShortage) in
            let before: UInt64 = state.takenBytes
            state.takenBytes = before.saturatingAdd(bytes)
            do throws(DiskShortage) {
                try check(&state, bytes: bytes, files: files, promises: true)
            } catch {
                (state.takenBytes, state.wasRefused) = (before, true)
                try? state.ledger?.record(0, as: .promised)
                try? state.ledger?.record(before, as: .held)
                throw error
            }
        }
    }

    /// All that was taken has been written.
    public func settle() {
        // A failure is harmless: the old entry in the ledger only holds back other optional work.
        state.withLock { state in _ = try? state.ledger?.record(0, as: .promised) }
    }

    /// The files are deleted, or are there to stay. Dropping the claim has the same effect.
    public func release() {
        state.withLock { $0.ledger = nil }
    }

    /// Runs `body`, in which another program writes or reads `file`. If the disk runs short
    /// meanwhile, the file is emptied at once and this throws, whatever `body` made of that.
    public func givingUp<Value>(_ file: String, during body: () throws -> Value) throws -> Value {
        let (isOver, hasStopped) = (DispatchSemaphore(value: 0), DispatchSemaphore(value: 0))
        let shortage = Locked<DiskShortage?>(nil)
        startThread("disk-claim") { [self] in
            var found: DiskShortage?
            while isOver.wait(timeout: .now() + .milliseconds(200)) == .timedOut {
                found = found ?? currentShortage()
                if found != nil { unsafe truncate(file, 0) }
            }
            shortage.withLock { [found] in $0 = found }
            hasStopped.signal()
        }
        let result = Result { try body() }
        isOver.signal()
        hasStopped.wait()
        if let found = shortage.withLock({ $0 }) { throw found }
        return try result.get()
    }

    private func currentShortage() -> DiskShortage? {
        state.withLock { state in
            do throws(DiskShortage) {
                try check(&state, bytes: 0, files: 0, promises: false)
                return nil
            } catch {
                return error
            }
        }
    }

    private func check(
        _ state: inout State, bytes: UInt64, files: UInt64, promises: Bool
    ) throws(DiskShortage) {
        let budget: DiskBudget
        do throws(FileError) {
            // Recorded first: of two that ask at once, at least one sees the other.
            if promises {
                try state.ledger?.record(state.takenBytes, as: .held)
                try state.ledger?.record(bytes, as: .promised)
            }
            budget = try measure(&state)
        } catch {
            throw Self.unknown(folder, error)
        }
        let request = DiskBudget.Request(
            work, bytes: bytes, files: files, takenBytes: state.takenBytes,
            freeAtStart: state.freeAtStart)
        if let reason = budget.refusal(of: request) {
            throw DiskShortage(description: "\(folder): \(reason)")
        }
    }

    private func measure(_ state: inout State) throws(FileError) -> DiskBudget {
        // Before the free space, so that bytes written in between count twice rather than never.
        let promised: UInt64 = try state.ledger?.sumOfOthers(.promised) ?? 0
        let space = try DiskSpace(at: folder)
        if state.budget == nil { state.freeAtStart = space.freeBytes }
        var budget: DiskBudget = state.budget ?? DiskBudget(space)
        let unread: UInt64 = state.takenBytes.saturatingSubtract(state.takenAtReading)
        if let host, work.isOptional, state.budget == nil || unread >= Self.rereadBytes {
            budget = try HostDisks(directory: host).budget(at: folder)
            state.takenAtReading = state.takenBytes
        }
        (budget.space, budget.promisedBytes) = (space, promised)
        state.budget = budget
        return budget
    }

    private static func unknown(_ folder: String, _ error: FileError) -> DiskShortage {
        DiskShortage(description: "cannot tell how much room there is in \(folder): \(error)")
    }
}
