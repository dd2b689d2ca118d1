package import Objects
import PodRules
package import Views

/// Finds host names and ports in what a program is told.
package enum SettingsText {
    typealias Address = (host: String, port: Int64?)

    private static let bytesMax: Int = 64 << 10
    /// Their arguments are host names, also without a scheme or a port.
    private static let networkTools: Set<Substring> = [
        "curl", "getent", "mysqladmin", "nc", "nslookup", "pg_isready", "ping", "redis-cli", "wget",
    ]

    /// The values of the containers' variables, and their commands.
    package static func texts(of spec: CoreV1.PodSpec) -> [String] {
        spec.allContainers.flatMap { $0.env.map(\.value) + commands(of: $0) }
    }

    /// The runs of letters, digits, dashes and dots, without a final dot.
    package static func words(in texts: [String]) -> [String] {
        let words = texts.joined(separator: " ").utf8.prefix(bytesMax).split { byte in
            let letter = Character(Unicode.Scalar(byte))
            return !(letter.isLetter || letter.isNumber || letter == "-" || letter == ".")
        }
        return words.map {
            String(decoding: $0.last == UInt8(ascii: ".") ? $0.dropLast() : $0, as: UTF8.self)
        }
    }

    /// Whether a value of the ConfigMap holds something that is written like an address.
    package static func hasAddresses(_ configMap: Object) -> Bool {
        !addresses(in: configMap, keys: []).isEmpty
    }

    /// Only what is written like an address: with a scheme or a port, as the value of a variable
    /// such as `DB_HOST`, or, `withBareArguments`, in a command that uses a network tool.
    static func addresses(in spec: CoreV1.PodSpec, withBareArguments: Bool) -> [Address] {
        spec.allContainers.flatMap { container -> [Address] in
            let all: [Substring] = tokens(commands(of: container).joined(separator: " "))
            let mayBeBare: Bool = withBareArguments && !networkTools.isDisjoint(with: all)
            return container.env.flatMap { addresses(in: $0.value, named: $0.name) }
                + all.compactMap { address($0, mayBeBare: mayBeBare) }
        }
    }

    /// The same for these keys of a ConfigMap, or without keys for all, as far as `bytesMax` goes.
    static func addresses(in configMap: Object, keys: [String]) -> [Address] {
        let data: [String: String] = CoreV1.ConfigMap(configMap).data
        var (room, result): (Int, [Address]) = (bytesMax, [])
        for key in keys.isEmpty ? data.keys.sorted() : keys where room > 0 {
            guard let value = data[key]?.prefix(room) else { continue }
            room -= value.utf8.count
            let lines: [Substring] = value.split(separator: "\n").filter {
                $0.drop(while: \.isWhitespace).first != "#"
            }
            result += addresses(in: lines.joined(separator: " "), named: key)
        }
        return result
    }

    private static func addresses(in value: String, named name: String) -> [Address] {
        let all: [Substring] = tokens(value)
        let isHost: Bool = ["HOST", "ADDR", "URL", "SERVER", "SERVICE", "ENDPOINT"]
            .contains { name.uppercased().contains($0) }
        return all.compactMap { address($0, mayBeBare: isHost && all.count == 1) }
    }

    private static func tokens(_ text: String) -> [Substring] {
        text.prefix(bytesMax).split { $0.isWhitespace || ",;=()'\"".contains($0) }
    }

    private static func address(_ token: Substring, mayBeBare: Bool) -> Address? {
        let parts = token.split(separator: "/", omittingEmptySubsequences: false)
        let hasScheme: Bool = parts.count > 2 && parts[0].hasSuffix(":") && parts[1].isEmpty
        let place = parts[hasScheme ? 2 : 0].split(separator: "@").last ?? ""
        let pair = place.split(separator: ":")
        let port: Int64? = pair.count == 2 ? Int64(pair[1]) : nil
        guard let host = pair.first, hasScheme || port != nil || mayBeBare else { return nil }
        return (String(host), port)
    }

    private static func commands(of container: CoreV1.Container) -> [String] {
        container.command + container.args + container.readinessProbe.exec.command
    }
}
