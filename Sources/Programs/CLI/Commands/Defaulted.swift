import ArgumentParser

/// The text of an option that has a default, for a command that must know whether it was typed.
struct Defaulted: ExpressibleByArgument {
    let value: String
    /// Nil if the option was not given.
    let given: String?

    init(_ fallback: String) {
        value = fallback
        given = nil
    }

    init(argument: String) {
        value = argument
        given = argument
    }

    var defaultValueDescription: String { value }
}
