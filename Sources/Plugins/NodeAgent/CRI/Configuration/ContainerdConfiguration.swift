import Basics
import Host
import PodRuntime
import Resources

/// The configuration of a private containerd: Martlet's settings with the user's drop-in files.
/// Changed files are on trial until a sandbox has started with them. Blocking.
struct ContainerdConfiguration: Sendable {
    let driver: CgroupDriver
    private let files: ContainerdFiles
    /// Martlet's settings for all releases of containerd, and those for the installed one.
    private let base: TOMLSettings
    private let fitted: TOMLSettings
    /// The additions with which a sandbox last started.
    private var accepted: TOMLSettings = TOMLSettings()
    private var onTrial: TOMLSettings?
    /// Why the drop-in files are not in use.
    private(set) var refusal: String?

    init(_ files: ContainerdFiles, base text: String, program: String) throws {
        self.files = files
        driver = CgroupDriver.choose(former: try Self.formerDriver(files))
        base = try TOMLSettings(text, file: files.config).using(driver)
        fitted = try DropIns.fitting(base, to: Self.defaults(of: program))
            .merging(Self.overlaySettings(files, program: program))
        if let saved: String = try Files.readTextIfPresent(files.acceptedDropIns) {
            accepted = try DropIns.additions(
                in: TOMLSettings(saved, file: files.acceptedDropIns), to: base)
        }
        do {
            let wanted: TOMLSettings = try readDropIns()
            guard wanted.text != accepted.text else { return }
            try check(wanted, with: program)
            onTrial = wanted
        } catch {
            refuse("\(error)")
        }
    }

    /// Empty if the program does not print them. It then gets the settings of all releases, and
    /// its start shows what is wrong with it.
    private static func defaults(of program: String) -> TOMLSettings {
        guard let text: String = try? HostProgram.output(program, ["config", "default"]),
            let settings: TOMLSettings = try? TOMLSettings(text, file: "containerd config default")
        else { return TOMLSettings() }
        return settings
    }

    private static func overlaySettings(_ files: ContainerdFiles, program: String) throws
        -> TOMLSettings
    {
        // It prints its name, its Go package and then its version.
        let line: String = (try? HostProgram.output(program, ["--version"])) ?? ""
        let version: Substring = line.split(separator: " ").dropFirst(2).first ?? ""
        let isVolatile: Bool = VolatileOverlays.areUsed(
            snapshotter: files.snapshotter, containerd: version)
        return try TOMLSettings(isVolatile ? VolatileOverlays.settings : "", file: files.config)
    }

    /// Nil for a new node. Every release writes these files, so they also tell of a downgrade.
    private static func formerDriver(_ files: ContainerdFiles) throws -> CgroupDriver? {
        for path in [files.loadedConfig, files.config] {
            // A power cut may leave the file empty or damaged, but it leaves no pod running.
            guard let text = try Files.readTextIfPresent(path), !text.isEmpty,
                let settings = try? TOMLSettings(text, file: path)
            else { continue }
            return settings.cgroupDriver
        }
        return nil
    }

    var isOnTrial: Bool { onTrial != nil }

    /// For the end of a failure's text. Files that have worked are never dropped unasked, because
    /// they may be what confines the pods.
    var advice: String {
        isOnTrial || accepted.values.isEmpty
            ? "" : "; if the files in \(files.dropIns) no longer fit this host, correct them"
    }

    /// Makes containerd's file hold this configuration.
    func write() throws {
        let head: String = "# Written by the node agent. Put additions in ../containerd.d.\n"
        try ContainerdFiles.keep(head + text(with: onTrial ?? accepted), at: files.config)
    }

    mutating func accept() throws {
        guard let onTrial else { return }
        (accepted, self.onTrial) = (onTrial, nil)
        try Files.save(files.acceptedDropIns, text: "version = 2\n" + accepted.text, mode: 0o600)
    }

    mutating func refuse(_ cause: String) {
        onTrial = nil
        refusal = "containerd keeps its former configuration; correct \(files.dropIns): \(cause)"
    }

    private func text(with additions: TOMLSettings) throws -> String {
        try fitted.merging(additions).using(driver).text
    }

    private func readDropIns() throws -> TOMLSettings {
        var all = TOMLSettings()
        for name in try Files.entriesIfPresent(files.dropIns).sorted()
        where name.lowercased().hasSuffix(".toml") && !name.hasPrefix(".") {
            let file = try TOMLSettings(Files.loadText("\(files.dropIns)/\(name)"), file: name)
            all = try all.merging(DropIns.additions(in: file, to: base))
        }
        return all
    }

    /// Finds what can be found without stopping a containerd that runs.
    private func check(_ additions: TOMLSettings, with program: String) throws {
        for (key, value) in additions.sorted
        where key.last == "BinaryName" && !value.unquoted.isEmpty {
            if HostProgram.find(value.unquoted) != nil { continue }
            throw value.fault("there is no program \(value.unquoted)")
        }
        let path: String = files.run + "/candidate.toml"
        defer { Files.remove(path) }
        try ContainerdFiles.keep(text(with: additions), at: path)
        let dump: String = try HostProgram.output(program, ["--config", path, "config", "dump"])
        try DropIns.requireKnown(additions, in: TOMLSettings(dump, file: "containerd config dump"))
    }
}
