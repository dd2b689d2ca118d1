import Glibc
package import Host

/// Makes this process run another command, whose first word is a program's path.
package func replaceProcess(with words: [String]) throws(HostError) -> Never {
    // This thread may block signals, and the program would inherit that.
    var none = sigset_t()
    unsafe sigemptyset(&none)
    unsafe pthread_sigmask(SIG_SETMASK, &none, nil)
    _ = unsafe withCStrings(words) { unsafe execv(words[0], $0) }
    throw Files.failure("cannot start", words[0])
}
