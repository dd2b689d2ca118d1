import Glibc

// Swift 6.2 has no stable attribute for a section.
#if compiler(>=6.3)
    /// Lets two tests run at once. By default all start together, and those that compute occupy
    /// Swift's thread pool until the requests of the others time out. A plain `swift test` takes no
    /// such option from the manifest, so this sets it before `main`.
    @used @section(".init_array")
    private let beforeMain: @convention(c) () -> Void = limitTestWidth

    private func limitTestWidth() {
        _ = unsafe setenv("SWT_EXPERIMENTAL_MAXIMUM_PARALLELIZATION_WIDTH", "2", 0)
    }
#endif
