import Basics

/// What etcd's flags and variables say: a value of each that was given, and remarks for the log.
public struct EtcdFlags: Sendable {
    /// By the flag's name.
    public private(set) var values: [String: String] = [:]
    /// Where each value came from, as people wrote it.
    private var sources: [String: String] = [:]
    public private(set) var remarks: [String] = []
    let environment: [String: String]

    public struct Failure: Error, CustomStringConvertible {
        public var description: String
    }

    /// Variables of etcd's tools and images that are no flags.
    private static let otherVariables = ["ETCD_UNSUPPORTED_ARCH", "ETCD_VERSION"]

    /// A flag goes before its variable, as in etcd.
    public init(
        arguments: [String], environment: [String: String]
    ) throws(Failure) {
        var problems = Problems()
        self.init(arguments: arguments, environment: environment, &problems)
        try problems.check()
    }

    /// Leaves out what is wrong.
    init(arguments: [String], environment: [String: String], _ problems: inout Problems) {
        self.environment = environment
        var rest = arguments[...]
        while let argument = rest.popFirst() { problems.take(try read(argument, &rest)) }
        readVariables(environment)
        if let path = values["config-file"], !path.isEmpty { readFile(path, &problems) }
        judge(&problems)
    }

    public static func areGiven(in environment: [String: String]) -> Bool {
        environment.keys.contains { name in EtcdFlag.all.contains { $0.variable == name } }
    }

    /// Go's flags: one dash or two, a value behind `=` or as the next argument.
    private mutating func read(
        _ argument: String, _ rest: inout ArraySlice<String>
    ) throws(Failure) {
        guard argument.hasPrefix("-"), argument != "-", argument != "--" else {
            throw Failure(description: "'\(argument)' is not a valid flag")
        }
        let body = argument.drop { $0 == "-" }
        let parts = body.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
        guard let flag = EtcdFlag.named(String(parts[0])) else {
            if parts.count == 1, rest.first?.hasPrefix("-") == false { rest.removeFirst() }
            throw Failure(description: "\(argument) is no flag of martlet server or of etcd")
        }
        let value: String
        if parts.count == 2 {
            value = String(parts[1])
        } else if flag.isSwitch {
            value = "true"
        } else if let next = rest.popFirst() {
            value = next
        } else {
            throw Failure(description: "--\(flag.name) needs a value")
        }
        if let earlier = values[flag.name], earlier != value {
            remarks.append("--\(flag.name) takes one value; the last one holds")
        }
        values[flag.name] = value
        sources[flag.name] = "--\(flag.name)"
    }

    private mutating func readVariables(_ environment: [String: String]) {
        for variable in environment.keys.sorted() where variable.hasPrefix("ETCD_") {
            // As in etcd, an empty variable is not set. `EtcdOptions` has a rule for the directory.
            guard environment[variable] != "" || variable == "ETCD_DATA_DIR" else { continue }
            let plain = variable.replacing("ETCD_EXPERIMENTAL_", with: "ETCD_")
            guard let flag = EtcdFlag.all.first(where: { $0.variable == plain }) else {
                if !Self.otherVariables.contains(variable) {
                    remarks.append("\(variable) is no variable of etcd: ignored")
                }
                continue
            }
            guard values[flag.name] == nil else {
                remarks.append("\(variable) is ignored: --\(flag.name) is given")
                continue
            }
            values[flag.name] = environment[variable]
            sources[flag.name] = variable
        }
    }

    /// As in etcd, the file takes the place of all of etcd's flags and variables.
    private mutating func readFile(_ path: String, _ problems: inout Problems) {
        guard let file = problems.take(try EtcdConfigFile(path: path)) else { return }
        for text in file.problems.texts { problems.add(text) }
        let optIn = values.removeValue(forKey: "allow-plaintext")
        for name in values.keys.sorted() where name != "config-file" {
            remarks.append("\(source(name)) is ignored: \(source("config-file")) is given")
        }
        remarks += file.unknownKeys.map { "\(path): \($0) is no setting of etcd: ignored" }
        values = file.values
        sources = Dictionary(uniqueKeysWithValues: values.keys.map { ($0, "\(path): \($0)") })
        if let optIn { values["allow-plaintext"] = optIn }
    }

    private mutating func judge(_ problems: inout Problems) {
        for flag in EtcdFlag.all {
            guard let value = values[flag.name], !flag.harmless.contains(value) else { continue }
            switch flag.use {
            case .handled: continue
            case .ignored: remarks.append("\(source(flag.name)) is ignored: \(flag.note)")
            case .refused: problems.add("\(source(flag.name)) is not supported: \(flag.note)")
            }
        }
    }

    /// How a flag was given, for error messages.
    public func source(_ name: String) -> String { sources[name] ?? "--\(name)" }

    /// The error for a flag's wrong value. It begins with the way in which the flag was given.
    func failure(of name: String, _ problem: String) -> Failure {
        Failure(description: "\(source(name)): \(problem)")
    }

    public func text(_ name: String, default fallback: String) -> String {
        values[name] ?? fallback
    }

    /// The parts between commas, without the blanks around them.
    func list(_ name: String, default fallback: String) -> [Substring] {
        text(name, default: fallback).split(separator: ",").map { part in
            let rest: Substring = part.drop(while: \.isWhitespace)
            return rest.dropLast(rest.reversed().prefix(while: \.isWhitespace).count)
        }.filter { !$0.isEmpty }
    }

    /// One of Go's durations in whole units, rounded up; 0 if it is not positive.
    static func count(of unit: Duration, in text: String) -> UInt64? {
        guard let nanoseconds = Duration(parsing: text)?.wholeNanoseconds else { return nil }
        return nanoseconds > 0 ? UInt64((nanoseconds - 1) / unit.wholeNanoseconds + 1) : 0
    }

    public func isOn(_ name: String) throws(Failure) -> Bool {
        switch values[name] {
        case nil, "false", "0", "f", "F", "FALSE", "False": return false
        case "true", "1", "t", "T", "TRUE", "True": return true
        case let other?:
            throw failure(of: name, "\(other) is neither true nor false")
        }
    }

    public func number(_ name: String) throws(Failure) -> Int64? {
        guard let text = values[name] else { return nil }
        guard let number = Int64(text) else {
            throw failure(of: name, "\(text) is not a number")
        }
        return number
    }
}
