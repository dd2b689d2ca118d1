import Basics
import Documents
import Glibc
import Host
import Kinds
import ObjectCache
import Objects

/// Times each specialized JSON reader against the general parser, on the job that it exists for.
/// The argument is a file with one Pod.
@main
struct JSONBench {
    static func main() throws {
        guard CommandLine.arguments.count == 2 else {
            print("usage: json-bench POD.json")
            exit(2)
        }
        let text: Bytes = try JSON.parse(try Files.read(CommandLine.arguments[1])).bytes()
        print("\(text.count) bytes; microseconds per object, best of 5 rounds")
        try compare("parse (QuickJSONParser)") {
            try JSON.parse(text)["kind"]
        } with: {
            try JSON.parseInFull(text)["kind"]
        }
        try compare("read spec.nodeName (JSONScanner)") {
            let scanner = JSONScanner(bytes: text)
            return scanner.member("spec", at: 0).flatMap { scanner.member("nodeName", at: $0) }
                .flatMap { scanner.value(at: $0) }
        } with: {
            try JSON.parse(text).path("spec", "nodeName")
        }
        try compare("encode as protobuf (ProtobufTranscoder)") {
            ProtobufEncoder(text: text, kind: .pod)?.bytes.count
        } with: {
            ProtobufEncoder(try JSON.parse(text))?.bytes.count
        }
    }

    private static func compare<Value: Equatable>(
        _ job: String, _ special: () throws -> Value, with general: () throws -> Value
    ) throws {
        guard try special() == general() else {
            print("\(job): the readers disagree")
            exit(1)
        }
        let (fast, slow) = (try microseconds(special), try microseconds(general))
        func rounded(_ value: Double) -> Double { (value * 10).rounded() / 10 }
        print("\(job): \(rounded(fast)) against \(rounded(slow)), \(rounded(slow / fast))x")
    }

    @inline(never)
    private static func microseconds<Value>(_ body: () throws -> Value) rethrows -> Double {
        var best: Duration = .seconds(3600)
        for _ in 0..<5 {
            let time: Duration = try ContinuousClock().measure {
                for _ in 0..<2000 { withExtendedLifetime(try body()) {} }
            }
            best = min(best, time)
        }
        return best / .microseconds(2000)
    }
}
