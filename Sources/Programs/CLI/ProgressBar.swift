import BackupFiles
import Basics
import Glibc
import HostFiles
import Supervisor

/// One line on the terminal that says how far a transfer is. Where standard error is no terminal,
/// only a transfer with a subject gets a line, every ten seconds.
struct ProgressBar: TransferObserver {
    private static let width: Int = 30
    private let isShown: Bool = isatty(STDERR_FILENO) == 1
    private var lastShown: MonotonicTime = .init(nanoseconds: 0)
    private var isDrawn: Bool = false

    /// Shows this process's transfers from now on.
    static func observeTransfers() {
        TransferEvent.observer.withLock { $0 = ProgressBar() }
    }

    mutating func show(_ event: TransferEvent) {
        switch event {
        case .activity(let text): draw(ChangeText.printable(text))
        case .advanced(let meter, let done, let total): show(meter, done: done, of: total)
        case .ended: if exchange(&isDrawn, with: false) { write("\n") }
        case .notice(let notice): printNotice(notice)
        case .interrupted: say("error: interrupted", to: STDERR_FILENO)
        }
    }

    private mutating func show(_ meter: TransferMeter, done: UInt64, of total: UInt64) {
        let now = MonotonicTime.now()
        let amount = { "\(byteText(done)) of \(byteText(total))" }
        guard isShown else {
            guard let subject: String = meter.subject,
                now.milliseconds(since: max(meter.start, lastShown)) >= 10_000
            else { return }
            lastShown = now
            return say("\(subject): \(amount())")
        }
        guard done == total || now.milliseconds(since: lastShown) >= 100 else { return }
        lastShown = now
        let full: Int = total == 0 ? Self.width : Int(done * UInt64(Self.width) / total)
        let percent: UInt64 = total == 0 ? 100 : done * 100 / total
        let milliseconds: UInt64 = max(1, now.milliseconds(since: meter.start))
        draw(
            "[" + String(repeating: "#", count: full)
                + String(repeating: ".", count: Self.width - full)
                + "] \(percent)%  \(amount()), \(byteText(done * 1000 / milliseconds))/s")
    }

    private mutating func draw(_ text: String) {
        guard isShown else { return }
        isDrawn = true
        // Go to the line's beginning, and clear it.
        write("\r\u{1b}[K" + text)
    }

    private func write(_ text: String) {
        _ = unsafe Glibc.write(STDERR_FILENO, text, text.utf8.count)
    }
}
