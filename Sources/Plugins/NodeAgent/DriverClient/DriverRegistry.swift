import AgentCore
import Glibc
import HTTP
import Host
import HostState
import PodRuntime

/// The node's side of one type of plugin.
package protocol DriverHandler: Sendable {
    /// Such as "CSI driver", for messages.
    var kind: String { get }

    /// Checks a driver and makes it available to pods.
    func register(_ driver: Driver) async throws(DriverError)
    /// Follows a registered driver until the task is cancelled, then withdraws it.
    func serve(_ driver: Driver) async
}

/// Registers the drivers whose sockets appear in `plugins_registry`, and drops them when those go.
package struct DriverRegistry: Sendable {
    private struct Socket: Sendable, Hashable {
        let path: String
        /// A restarted driver's socket has the same path, and often the same inode.
        let identity: [Int]
    }

    private static let service: String = "/pluginregistration.Registration/"
    private static let socketsMax: Int = 256

    private let host: DriverHost
    private let handlers: [String: any DriverHandler]

    /// `handlers` are by the plugin's type, such as `CSIPlugin`.
    package init(_ host: DriverHost, handlers: [String: any DriverHandler]) {
        self.host = host
        self.handlers = handlers
    }

    /// Runs until the task is cancelled.
    package func run() async {
        let folder: String = host.root + "/plugins_registry"
        try? await host.runtime.blocking { [host] in
            try Files.makeDirectories(folder, mode: 0o750)
            try Files.makeDirectories(host.root + "/plugins", mode: 0o750)
        }
        var running: [Socket: Task<Void, Never>] = [:]
        var told: String?
        repeat {
            if running.isEmpty { await waitForEntry(in: folder) }
            let found: Set<Socket>
            do {
                found = try await host.runtime.blocking { try Self.sockets(in: folder) }
                told = nil
            } catch {
                // The drivers stay registered.
                if error.message != told, !Task.isCancelled {
                    host.warn(nil, "FailedPluginRegistration", error.message)
                }
                told = error.message
                continue
            }
            for socket in running.keys where !found.contains(socket) {
                running.removeValue(forKey: socket)?.cancel()
            }
            for socket in found where running[socket] == nil && running.count < Self.socketsMax {
                running[socket] = Task { await follow(socket.path) }
            }
        } while (try? await Task.sleep(for: .seconds(1))) != nil
        for task in running.values { task.cancel() }
        for task in running.values { await task.value }
    }

    /// Most nodes have no driver, so an empty folder is not polled.
    private func waitForEntry(in folder: String) async {
        let hasChanged = Watched(false)
        let watch = FolderWatch([folder], reportsCreation: true) { hasChanged.update { $0 = true } }
        guard watch != nil,
            (try? await host.runtime.blocking(
                "Error", { try Files.entriesIfPresent(folder).isEmpty })) == true
        else { return }
        await hasChanged.wait(milliseconds: 60_000) { $0 }
        withExtendedLifetime(watch) {}
    }

    private static func sockets(in folder: String, depth: Int = 0) throws -> Set<Socket> {
        var found: Set<Socket> = []
        for name in try Files.entriesIfPresent(folder).prefix(4 * socketsMax)
        where !name.hasPrefix(".") {
            let path: String = folder + "/" + name
            var status = stat()
            guard unsafe lstat(path, &status) == 0 else {
                let code: Int32 = errno
                if code == ENOENT { continue }
                throw FileError(operation: "stat", path: path, code: code)
            }
            if status.st_mode & S_IFMT == S_IFSOCK {
                let inode = Int(truncatingIfNeeded: status.st_ino)
                let made: timespec = status.st_mtim
                found.insert(Socket(path: path, identity: [inode, made.tv_sec, made.tv_nsec]))
            } else if status.st_mode & S_IFMT == S_IFDIR, depth < 2 {
                found.formUnion(try sockets(in: path, depth: depth + 1))
            }
        }
        return found
    }

    private func follow(_ path: String) async {
        let name = String(path.dropFirst(host.root.count + 1))
        let registrar = Driver("the plugin at", name: name, endpoint: path, host: host)
        var pause: Int = 200
        var reported: String?
        while !Task.isCancelled {
            do {
                let (driver, handler) = try await register(registrar, at: name)
                return await handler.serve(driver)
            } catch {
                // A socket exists a moment before it is served.
                let isEarly: Bool = error.code == .unavailable && pause < 3_000
                if !isEarly, error.description != reported, !Task.isCancelled {
                    host.warn(nil, "FailedPluginRegistration", error.description)
                    reported = error.description
                }
            }
            try? await Task.sleep(for: .milliseconds(pause))
            pause = min(pause * 2, 60_000)
        }
    }

    private func register(_ registrar: Driver, at place: String) async throws(DriverError)
        -> (Driver, any DriverHandler)
    {
        func notify(_ problem: String?) async {
            var status = DriverRegistrationStatus()
            (status.registered, status.error) = (problem == nil, problem ?? "")
            let _: DriverEmpty? = try? await registrar.call(
                Self.service + "NotifyRegistrationStatus", status, within: .seconds(10))
        }
        let info: DriverInfo = try await registrar.call(
            Self.service + "GetInfo", within: .seconds(10))
        do throws(DriverError) {
            guard let handler: any DriverHandler = handlers[info.type] else {
                throw registrar.failure("GetInfo", .unimplemented, "unknown type \"\(info.type)\"")
            }
            let own: String = DriverHost.standardRoot + "/" + place
            var driver = Driver(
                handler.kind, name: String(info.name.prefix(400)),
                endpoint: info.endpoint.isEmpty ? own : info.endpoint, host: host)
            driver.versions = info.supportedVersions
            try await handler.register(driver)
            await notify(nil)
            return (driver, handler)
        } catch {
            await notify(error.description)
            throw error
        }
    }
}
