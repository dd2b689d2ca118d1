/// How the end of a body is found.
package enum Framing: Equatable {
    case length(Int)
    case chunked
    case untilClose
}
