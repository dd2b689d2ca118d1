import Glibc

/// Ends a child with its descendants, without a process group of its own. Such a group would miss
/// the terminal's signals and those that a supervisor sends to this process's group.
enum ProcessTree {
    /// `root` must not have been reaped.
    static func kill(_ root: pid_t) {
        var found: Set<pid_t> = []
        var new: Set<pid_t> = [root]
        while !new.isEmpty {
            // A stopped process starts no more children, and reaps none.
            for pid in new { Glibc.kill(pid, SIGSTOP) }
            found.formUnion(new)
            new = children(of: found).subtracting(found)
        }
        for pid in found { Glibc.kill(pid, SIGKILL) }
    }

    private static func children(of parents: Set<pid_t>) -> Set<pid_t> {
        // The `/proc` of another PID namespace has other numbers.
        guard Files.linkTarget("/proc/self") == "\(getpid())" else { return [] }
        let children: [pid_t] = Files.kernelEntries("/proc").compactMap { pid_t($0) }.filter {
            // The state and the parent follow the name, which is in parentheses.
            let rest: Substring? = Files.kernelText("/proc/\($0)/stat")?.split(separator: ")").last
            let parent: Substring? = rest?.split(separator: " ").dropFirst().first
            return parent.flatMap { pid_t($0) }.map(parents.contains) == true
        }
        return Set(children)
    }
}
