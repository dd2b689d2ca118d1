package import HostFiles
import PluginParameters

import enum Supervisor.Remedy

/// Returns settings to their defaults. A repeated one only has to be left out. One that the
/// directory keeps has to be overwritten, and most of those cannot go without losing data.
extension HostConfiguration {
    /// The settings that belong to one runtime, and go when another one is chosen.
    package static let ofRuntime: Set<String> = [
        "container-runtime-endpoint", "write-cni-config", "registry-mirror", "registries",
    ]

    /// Throws unless every name of `--forget` has a default to return to.
    func checkForgotten(_ asked: FlagSources) throws(FlagError) {
        // A saved flag can go even if this release does not know it.
        let names: Set<String> = asked.forgotten.subtracting(asked.remembered.flags.names)
        for name in names.sorted() where !RememberedEnvironment.names.contains(name) {
            let isResettable: Bool =
                Self.ofRuntime.contains(name) || name == "proxy-mode" || table[name]?.reset != nil
            switch table[name]?.memory {
            case .repeated?: continue
            case .kept? where isResettable: continue
            case .kept?:
                throw FlagError("--forget \(name): this setting has no default; give it a value")
            case .cluster?:
                throw FlagError(
                    "--forget \(name): this is a setting of the whole cluster", remedy: .unset(name)
                )
            case .once?, nil: throw FlagError("--forget: the host remembers no flag --\(name)")
            }
        }
    }

    /// Notes which stored values go, and completes the runtime's settings from the others.
    mutating func reset(_ dropped: Set<String>) throws {
        let reset: [String] = try dropped.sorted().filter { name in
            try table[name]?.reset != nil && table[name]?.keptTexts?(stored).isEmpty != true
        }
        specification.resetSettings = reset.isEmpty ? nil : reset
        // A joined host has its default from the server that it joined.
        if dropped.contains("proxy-mode"), specification.local != nil {
            specification.kubernetes.network.proxyMode = .nftables
        }
        var asked: RuntimeSettings.Request = specification.options.runtime
        guard var runtime: RuntimeSettings = try stored.file.runtime,
            asked.kind == runtime.kind
                || asked.kind == nil && !dropped.isDisjoint(with: Self.ofRuntime)
        else { return }
        if dropped.contains("write-cni-config") { runtime.cniFolder = nil }
        if dropped.contains("container-runtime-endpoint") { runtime.socketPath = "" }
        if dropped.contains("registry-mirror") { runtime.mirrors = [] }
        if dropped.contains("registries") { runtime.registries = nil }
        asked.kind = nil
        specification.options.runtime = runtime.applying(asked).request
    }
}

extension HostSpecification {
    /// Removes the stored values of `resetSettings`.
    package func resetSettings(in file: inout HostFile) {
        for setting in SettingTable.all where resetSettings?.contains(setting.name) == true {
            setting.reset?(&file)
        }
    }
}
