package import Basics
import Host
package import Resources

/// The logins that serve every pod of a node: those of Docker's files in the kubelet's folder, and
/// those of credential providers. The files are read anew for each image.
package final class NodeLogins: Sendable {
    private struct Key: Hashable {
        let provider: CredentialProvider
        let scope: String
    }

    private let files: [String]
    private let settings: NodeSettings
    private let cache: Locked<[Key: (logins: [RegistryLogin], end: MonotonicTime)]> = Locked([:])
    private let turns: Turns = Turns()

    package init(kubeletRoot: String, settings: NodeSettings) {
        files = [kubeletRoot + "/config.json", kubeletRoot + "/.dockercfg"]
        self.settings = settings
    }

    /// The logins to try for the image. A source that fails is reported, and the others are used.
    package func matching(_ image: ImageReference, now: MonotonicTime, report: (String) -> Void)
        async -> [RegistryLogin]
    {
        var found: [RegistryLogin] = []
        var providers: [CredentialProvider] = []
        for file in files {
            do {
                let bytes: Bytes = try await onThread {
                    try Files.isPresent(file) ? Files.read(file) : Bytes("{}".utf8)
                }
                found +=
                    RegistryLogin.entries(inFile: bytes, secret: nil) {
                        report("\(file): \($0)")
                    } ?? []
            } catch { report("\(error)") }
        }
        if let path = settings.providerConfiguration, let programs = settings.providerPrograms {
            do {
                providers = try await onThread {
                    try CredentialProvider.read(path, programs: programs)
                }
            } catch { report("\(error)") }
        }
        for provider in providers where provider.patterns.contains(where: { $0.covers(image) }) {
            do {
                // The pods of one workload ask at the same moment.
                found += try await turns.take("\(provider.name) \(image.name)") {
                    try await logins(of: provider, for: image, now: now)
                }
            } catch {
                if !Task.isCancelled { report("credential provider \(provider.name): \(error)") }
            }
        }
        return RegistryLogin.matching(image, in: found)
    }

    private func logins(
        of provider: CredentialProvider, for image: ImageReference, now: MonotonicTime
    ) async throws -> [RegistryLogin] {
        cache.withLock { $0 = $0.filter { now < $0.value.end } }
        for (_, scope) in CredentialProvider.cacheKeys(of: image) {
            let key = Key(provider: provider, scope: scope)
            if let held = cache.withLock({ $0[key] }) { return held.logins }
        }
        let answer: CredentialProvider.Answer = try await provider.ask(for: image)
        guard answer.lifetime > .zero else { return answer.logins }
        let end: MonotonicTime = now.advanced(
            milliseconds: UInt64(min(answer.lifetime.wholeMilliseconds, 1 << 40)))
        let key = Key(provider: provider, scope: answer.cacheKey)
        cache.withLock { $0[key] = (answer.logins, end) }
        return answer.logins
    }
}
