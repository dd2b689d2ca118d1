import Basics
import Documents
import Keyspace

/// `users`: the store's users and roles. It never shows the key that signs tokens.
struct UsersReport {
    let auth: AuthState
    let showsSecrets: Bool

    func write(to output: Output) {
        output.line(
            "authentication is \(auth.isEnabled ? "on" : "off")",
            ["part": "auth", "enabled": .bool(auth.isEnabled)])
        for (name, user) in auth.users.sorted(by: { isOrderedBefore($0.key, $1.key) }) {
            let password: String =
                user.passwordHash.map { showsSecrets ? $0.readable : "hidden" } ?? "none"
            let roles: [String] = user.roles.map(\.readable)
            output.line(
                "user  \(name.readable)",
                [
                    "part": "user", "name": .string(name.readable),
                    "passwordHash": user.passwordHash == nil ? .null : .string(password),
                    "roles": .array(roles.map(JSON.string)),
                ])
            output.details(["password   \(password)"] + roles.map { "role       \($0)" })
        }
        for name in auth.roles.keys.sorted(by: isOrderedBefore) {
            let grants: [(kind: String, keys: String)] = (auth.permissions(ofRole: name) ?? []).map
            {
                ("\($0.kind)".lowercased(), CommandText.describe($0.range))
            }
            let list: [JSON] = grants.map { ["kind": .string($0.kind), "keys": .string($0.keys)] }
            output.line(
                "role  \(name.readable)",
                ["part": "role", "name": .string(name.readable), "permissions": .array(list)])
            output.details(grants.map { $0.kind.column(11) + $0.keys })
        }
    }
}
