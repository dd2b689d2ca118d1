import Basics
import Documents

/// How a campaign or a search has ended.
struct Verdict {
    var code: Int32
    /// The last line of the output.
    let text: String
    /// The further members of the object that `--json` prints.
    var details: JSON = [:]

    init(code: Int32, _ text: String) { (self.code, self.text) = (code, text) }

    init(_ code: ExitCode, _ text: String) { self.init(code: code.rawValue, text) }

    var json: Bytes {
        var all: JSON = details
        all["result"] = .string("\(ExitCode(rawValue: code) ?? .crash)")
        all["exitCode"] = .integer(Int64(code))
        all["message"] = .string(text)
        return all.bytes() + [0x0a]
    }
}
