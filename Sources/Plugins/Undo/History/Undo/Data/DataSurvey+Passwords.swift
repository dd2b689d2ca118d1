import Basics
import Documents
import Kinds
import Objects
import Rewinding

/// A database keeps its passwords in its data, so it does not follow a Secret that goes back.
extension DataSurvey {
    private static let databases: [String] = [
        "database", "datasource", "postgres", "pgpass", "mysql", "maria", "mongo", "mssql", "jdbc",
        "clickhouse", "cassandra", "elastic", "rabbit",
    ]
    private static let outcome: String =
        "a database that was given the newer password keeps it, and will refuse the earlier one"

    var passwords: [DataMismatch] { credentials(anyValueOf: []) }

    /// The passwords that go back. Of the given Secrets, every value counts as one.
    func credentials(anyValueOf secrets: Set<ObjectName>) -> [DataMismatch] {
        var users: [ObjectName: [Workload]] = [:]
        for workload in (workloads + restored + changes.map(\.new)).map(Workload.init) {
            for input in workload.inputs { users[input, default: []].append(workload) }
        }
        return changes.flatMap { change -> [DataMismatch] in
            let name = ObjectName(change.old)
            return storedPasswords(change, users: users[name] ?? [], isAny: secrets.contains(name))
                + passwordVariables(change)
        }
    }

    private func storedPasswords(_ change: Change, users: [Workload], isAny: Bool) -> [DataMismatch]
    {
        let (name, old, new) = (ObjectName(change.old), change.old.texts, change.new.texts)
        var mounts: [Workload.Mount] = []
        let held: [String] = operatedClaims(using: name)
        let keys: [String] = old.keys.sorted().filter { key in
            guard let present = old[key], let earlier = new[key], present != earlier else {
                return false
            }
            let readers = users.filter { $0.reads(key, of: name) }
            let names: [String] =
                [key]
                + readers.flatMap(\.references).filter { $0.source == name && $0.key == key }
                .map(\.variable)
            let data = readers.flatMap(\.mounts).filter(holdsData)
            let isElsewhere: Bool =
                Self.namesDatabase(names + [name.name], present)
                && !returnsWithData(readers.flatMap(\.mounts))
            guard isAny || Self.isPassword(named: names, present, earlier),
                !data.isEmpty || !held.isEmpty || isElsewhere
            else { return false }
            mounts += data
            return true
        }
        guard !keys.isEmpty else { return [] }
        return [
            DataMismatch(
                change.new, .keys(Set(keys)), claims: Set(claimNames(mounts) + held).sorted(),
                "will get the earlier value of \(Wording.list(keys)); \(Self.outcome)")
        ]
    }

    /// The bound claims of the custom resources whose specs hold this name.
    private func operatedClaims(using source: ObjectName) -> [String] {
        let quoted: String = JSON.string(source.name).description
        let owners: [String] = operated.filter { $0.spec.description.contains(quoted) }.map(\.uid)
        return (claims ?? []).filter { claim in
            claim.namedVolume != nil && claim.ownerReferences.contains { owners.contains($0.uid) }
        }.map(\.name)
    }

    /// For a password in the template, or a template that takes it from another Secret.
    private func passwordVariables(_ change: Change) -> [DataMismatch] {
        let workload = Workload(change.old)
        let (old, new) = (workload.variables, Workload(change.new).variables)
        let data = (workload.mounts + Workload(change.new).mounts).filter(holdsData)
        let names: [String] = old.keys.sorted().filter { name in
            guard let present = old[name], let earlier = new[name], present != earlier else {
                return false
            }
            return Self.isPassword(named: [name], present, earlier)
                && (!data.isEmpty
                    || Self.namesDatabase([name], present) && !returnsWithData(workload.mounts))
        }
        guard !names.isEmpty else { return [] }
        return [
            DataMismatch(
                change.new, .variables(Set(names)), claims: claimNames(data),
                "will get the earlier setting of \(Wording.list(names)); \(Self.outcome)")
        ]
    }

    private static func words(_ text: some StringProtocol) -> [Substring] {
        text.lowercased().split { !$0.isLetter }
    }

    private static func saysPassword(_ text: some StringProtocol) -> Bool {
        words(text).contains {
            $0.contains("passw") || ["pass", "pgpass", "pwd", "pw"].contains($0)
        }
    }

    /// Whether the two values are passwords, or are URLs or files whose passwords differ.
    private static func isPassword(named names: [String], _ one: String, _ other: String) -> Bool {
        func embedded(in text: String) -> [Substring] {
            text.split { $0.isNewline || $0 == ";" || $0 == "&" }.compactMap { line in
                if let start = line.firstRange(of: "://")?.upperBound,
                    let end = line[start...].lastIndex(of: "@")
                {
                    return line[start..<end].drop { $0 != ":" }
                }
                return saysPassword(line) ? line : nil
            }
        }
        return names.contains { saysPassword($0) } || embedded(in: one) != embedded(in: other)
    }

    private static func namesDatabase(_ names: [String], _ value: String) -> Bool {
        let scheme = value.firstRange(of: "://").map { String(value[..<$0.lowerBound]) }
        return (names + [scheme].compactMap(\.self)).flatMap { words($0) }.contains { word in
            word == "pg" || word.hasPrefix("db") || word.hasSuffix("db")
                || databases.contains { word.contains($0) }
        }
    }
}
