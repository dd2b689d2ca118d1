#if MUTANTS
    import Basics
    import Glibc
#endif

/// Lets `tools/campaigns/mutants` put a bug into the servers of the black box. Other builds
/// have none.
enum ChosenMutant {
    /// Before any other thread runs.
    static func activate() {
        #if MUTANTS
            guard let text = unsafe getenv("MARTLET_MUTANT"),
                let mutant = UInt8(unsafe String(cString: text)).flatMap(Mutant.init)
            else { return }
            unsafe Mutant.active = mutant
            let line = Bytes("\(Mutant.marker): \(mutant)\n".utf8)
            _ = unsafe write(STDERR_FILENO, line, line.count)
        #endif
    }
}
