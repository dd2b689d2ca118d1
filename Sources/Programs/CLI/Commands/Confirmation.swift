import Glibc
import Host
import HostFiles
import Maintenance
import Supervisor

/// Asks on standard error, and returns whether the next line of input says yes.
func agrees(_ question: String) -> Bool {
    let prompt: String = question + " [y/N] "
    _ = unsafe write(STDERR_FILENO, prompt, prompt.utf8.count)
    let answer: String = (readLine() ?? "").lowercased().filter { !$0.isWhitespace }
    return answer == "y" || answer == "yes"
}

/// Throws unless the user agrees to continue.
func requireConfirmation() throws(HostError) {
    guard agrees("Continue?") else {
        throw HostError("not confirmed, so nothing was changed; --yes skips the question")
    }
}

/// Lists the volumes and backups that go with a data directory, and throws unless the user agrees.
func confirmDeletion(of directory: DataDirectory) throws(HostError) {
    // Damaged files must not make a cluster impossible to delete.
    let losses: [String]
    do { losses = try ResetLosses.lines(in: directory.load()) } catch {
        losses = ["all its volumes and backups, which cannot be listed: \(error)"]
    }
    let end: String = losses.isEmpty ? ". It holds no volumes or backups." : ", and:"
    say("This deletes \(directory.path) with its store, keys and images\(end)", to: STDERR_FILENO)
    for line in losses { say("  " + ChangeText.printable(line), to: STDERR_FILENO) }
    try requireConfirmation()
}
