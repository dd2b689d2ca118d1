import Testing

/// Runs the tests that are linked with it, as the entry point that SwiftPM generates does.
@main enum Runner {
    static func main() async {
        await Testing.__swiftPMEntryPoint() as Never
    }
}
