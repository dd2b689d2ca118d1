extension TOMLSettings {
    /// Whether this configuration of containerd lets crun stand in for runc as the default.
    ///
    /// It does not if a drop-in file has chosen a default, or if the two handlers differ in more
    /// than their programs. What was given to runc may be what confines the pods.
    package var allowsCrunAsDefault: Bool {
        let table: [String] = ["plugins", "io.containerd.grpc.v1.cri", "containerd"]
        var handlers: [String: [[String]: String]] = [:]
        for (whole, value) in values where whole.starts(with: table) {
            let key = Array(whole.dropFirst(table.count))
            // containerd refuses an untrusted workload that names a handler.
            if key.prefix(2).contains(where: { $0.hasPrefix("untrusted") }) { return false }
            if key.first?.hasPrefix("default_runtime") == true { return false }
            guard key.first == "runtimes", key.count > 2, key.last != "Root" else { continue }
            handlers[key[1], default: [:]][Array(key.dropFirst(2))] = value.unquoted
        }
        let program: String? = handlers["crun"]?.removeValue(forKey: ["options", "BinaryName"])
        return program?.hasSuffix("/crun") == true && handlers["crun"] == handlers["runc"]
    }
}
