/// How this program was compiled.
package enum BuildProfile {
    /// One line for users; nil if the build is optimized. `tools/building/is-quick` looks for its
    /// first words in a program.
    package static var notice: String? {
        #if DEBUG
            "quick build with assertions; for speed, use tools/up NAME --optimized or a package"
        #else
            nil
        #endif
    }
}
