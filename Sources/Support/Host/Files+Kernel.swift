/// Optional readings of /proc and /sys, whose entries come and go with processes and depend on the
/// kernel. Any failure gives no answer, so no answer must never be the reason to delete something.
extension Files {
    /// The file's text, or nil if it cannot be had.
    public static func kernelText(_ path: String) -> String? { try? readTextIfPresent(path) }

    /// The directory's names, or none if they cannot be had.
    public static func kernelEntries(_ path: String) -> [String] { (try? entries(path)) ?? [] }
}
