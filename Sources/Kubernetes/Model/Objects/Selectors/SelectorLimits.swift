/// Bounds on selectors in query strings, which are evaluated for every object and event.
public enum SelectorLimits {
    public static let bytesMax: Int = 32 * 1024
    public static let requirementsMax: Int = 256

    static func check(_ text: String) throws(SelectorError) {
        if text.utf8.count > bytesMax {
            throw SelectorError("the selector is longer than \(bytesMax) bytes")
        }
    }

    static func check(requirements count: Int) throws(SelectorError) {
        if count > requirementsMax {
            throw SelectorError("the selector has more than \(requirementsMax) requirements")
        }
    }
}
