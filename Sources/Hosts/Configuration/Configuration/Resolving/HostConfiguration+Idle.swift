import HostFiles

/// A setting that is stated, and that would have no effect because the host lacks a part.
package struct IdleSetting: Sendable, Equatable, CustomStringConvertible {
    package let name: String
    package let reason: String
    /// Whether the start fails. Otherwise it names the setting, and goes on.
    package let isRefused: Bool

    package var description: String { "--\(name) has no effect, because \(reason)" }
}

extension HostConfiguration {
    /// Parts that this start does not run.
    private struct Lack {
        let parts: Set<HostPart>
        let reason: String
        /// True if the same flags are also right for a start that has these parts.
        var isTolerated: Bool = false
    }

    /// In the order of the table.
    package var idleSettings: [IdleSetting] {
        idleSettings(among: lacksOfRole + lacksOfFlags)
    }

    /// The first setting that a restore must refuse if it finds a store without Kubernetes.
    var settingForKubernetes: String? {
        idleSettings(among: [Self.storeAlone]).first(where: \.isRefused)?.name
    }

    private func idleSettings(among lacks: [Lack]) -> [IdleSetting] {
        table.settings.compactMap { setting in
            let texts: [String] = setting.texts(in: flags)
            guard !texts.isEmpty, setting.name != "nodes" || texts != ["0"],
                let lack: Lack = lacks.first(where: { !$0.parts.isDisjoint(with: setting.parts) })
            else { return nil }
            return IdleSetting(
                name: setting.name, reason: lack.reason,
                isRefused: !lack.isTolerated && !isCarriedOver(setting, as: texts))
        }
    }

    /// Whether the setting comes from the last start or from a file of kind. What a host has run
    /// with never keeps it from starting again.
    private func isCarriedOver(_ setting: HostSetting, as texts: [String]) -> Bool {
        let last: [GivenFlag] = (try? stored.remembered)?.flags ?? []
        switch sources[table.key(of: setting.name)] {
        case .saved?, .kindFile?: return true
        case .configFile? where last.value(of: "config") == flags.value(of: "config"): return true
        default:
            // A service repeats its command line, of which only a part is saved as flags.
            return setting.memory == .repeated ? setting.texts(in: last) == texts : stored.isJoined
        }
    }

    private static var storeAlone: Lack {
        Lack(parts: HostPart.ofKubernetes, reason: "this store runs without Kubernetes")
    }

    /// Whether a local cluster or a single replica is a store without Kubernetes.
    private var isStoreAlone: Bool {
        let layout: ClusterLayout? = try? stored.layout
        guard let local: LocalOptions = specification.local else {
            return layout?.isStoreOnly == true
        }
        let staysAlone: Bool =
            (try? stored.holdsOnlyAStore()) == true && !specification.addsKubernetes
            && specification.options.restore == nil
        return local.isStoreOnly || staysAlone
    }

    /// What follows from the kind of host or process.
    private var lacksOfRole: [Lack] {
        func alone(_ process: String, lacking parts: Set<HostPart>) -> Lack {
            Lack(parts: parts.union([.supervisor]), reason: "this runs only \(process)")
        }
        switch command {
        case .start, .up:
            if isStoreAlone { return [Self.storeAlone] }
            let kind: RuntimeSettings.Kind? =
                specification.options.runtime.kind ?? (try? stored.runtime)?.kind
            guard kind == .simulated else { return [] }
            return [Lack(parts: [.node, .network], reason: "the nodes are simulated")]
        case .server:
            var lacks: [Lack] = []
            if !facts.runsJoinedHost {
                let isMember: Bool = flags.names.isDisjoint(with: ["replica", "store-endpoints"])
                lacks.append(
                    isMember || isStoreAlone
                        ? Self.storeAlone : alone("a server's process", lacking: [.node, .network]))
            }
            if specification.options.isWitness || (try? stored.joined)?.isWitness == true {
                // A witness may share the servers' flags, and needs them if it is recovered as one.
                let parts: Set<HostPart> = HostPart.ofKubernetes.union([
                    .server, .plugins, .retention,
                ])
                lacks.append(Lack(parts: parts, reason: "this is a witness", isTolerated: true))
            }
            return lacks
        case .agent:
            let agent = Lack(parts: [.controlPlane, .plugins], reason: "it is a flag of servers")
            return facts.runsJoinedHost
                ? [agent] : [agent, alone("a node's agent", lacking: [.network])]
        case .network:
            return [
                alone("the network process", lacking: [.controlPlane, .plugins, .node, .retention])
            ]
        }
    }

    /// What other flags turn off, or leave off.
    private var lacksOfFlags: [Lack] {
        let given: Set<String> = flags.names
        var lacks: [Lack] = []
        if given.contains("store-endpoints") || (try? stored.layout)?.externalStore != nil {
            lacks.append(Lack(parts: [.replica], reason: "the store is an external etcd"))
        } else if stored.hasLayout || !given.contains("server") {
            // A server that is about to join does not know its cluster's store yet.
            lacks.append(Lack(parts: [.etcd], reason: "it needs --store-endpoints"))
        }
        if flags.value(of: "store-endpoints")?.contains("https://") != true {
            lacks.append(Lack(parts: [.etcdTLS], reason: "no endpoint begins with https://"))
        }
        if !given.contains("audit-log-path") {
            lacks.append(Lack(parts: [.auditLog], reason: "it needs --audit-log-path"))
        }
        if given.isDisjoint(with: ["snapshot-every", "archive"]) {
            lacks.append(
                Lack(parts: [.snapshots], reason: "it needs --snapshot-every or --archive"))
        }
        let optional: [(KubernetesOptions.Component, HostPart)] = [
            (.dashboard, .dashboard), (.scheduler, .scheduler), (.proxy, .proxy),
            (.ingress, .ingress),
        ]
        for (component, part) in optional where !specification.kubernetes.isEnabled(component) {
            let reason: String = "--disable turns off the \(component.rawValue)"
            lacks.append(Lack(parts: [part], reason: reason, isTolerated: true))
        }
        return lacks
    }
}
