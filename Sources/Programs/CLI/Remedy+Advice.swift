import Supervisor

extension Remedy {
    /// The words that follow a message and a semicolon.
    var advice: String {
        switch self {
        case .start: "run `martlet start`"
        case .stopFirst: "run `martlet stop` first"
        case .stop: "`martlet stop` stops it"
        case .seeStatus: "see `martlet status`"
        }
    }
}

/// A message with the advice for its remedy, and with commands that reach this cluster.
func advised(_ message: String, _ remedy: Remedy?) -> String {
    hinted(remedy.map { "\(message); \($0.advice)" } ?? message)
}

/// Prints a notice of a lower layer. Pass it wherever a `Notify` is wanted.
@Sendable func printNotice(_ notice: Notice) {
    let text: String = advised(notice.message, notice.remedy)
    switch notice.level {
    case .progress: say(text)
    case .note: say("note: " + text, to: 2)
    case .warning: say("warning: " + text, to: 2)
    }
}
