import Glibc
import Host

/// Asks on standard error, and throws unless the next line of input says yes.
func requireConfirmation() throws(CommandError) {
    let question: String = "Continue? [y/N] "
    _ = unsafe write(STDERR_FILENO, question, question.utf8.count)
    let answer: String = (readLine() ?? "").lowercased().filter { !$0.isWhitespace }
    guard answer == "y" || answer == "yes" else {
        throw CommandError("not confirmed, so nothing was changed; --yes skips the question")
    }
}
