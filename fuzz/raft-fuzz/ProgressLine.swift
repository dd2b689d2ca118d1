import Glibc

/// One line of standard error that is rewritten in place. Only a terminal gets it.
enum ProgressLine {
    private static let isShown: Bool =
        unsafe isatty(STDERR_FILENO) == 1 && getenv("TERM").map { unsafe strcmp($0, "dumb") } != 0

    static func show(_ text: String) {
        guard isShown else { return }
        // A line that wraps cannot be rewritten.
        var size = winsize()
        _ = unsafe ioctl(STDERR_FILENO, UInt(TIOCGWINSZ), &size)
        let line: String = "\r\(text.prefix(size.ws_col > 0 ? Int(size.ws_col) - 1 : 79))\u{1b}[K"
        _ = unsafe write(STDERR_FILENO, line, line.utf8.count)
    }

    static func clear() { show("") }
}
