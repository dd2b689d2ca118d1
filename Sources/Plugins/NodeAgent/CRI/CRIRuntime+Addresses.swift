import AgentCore
import Basics
import CRIClient
import PodRuntime

extension CRIRuntime {
    /// Holds nothing where the CNI configuration is the user's.
    public func holdBack(addresses: [String]) async {
        let ranges: [IPNetwork] = [network.range, network.ipv6Range].compactMap { $0 }
        let own: [IPAddress] = addresses.compactMap { IPAddress($0) }.filter { address in
            ranges.contains { $0.contains(address) }
        }
        guard let heldAddresses else { return }
        do { try await host.blocking { try heldAddresses.hold(own, now: .now()) } } catch {
            log.warning("cannot hold back the pods' earlier addresses: \(error)")
        }
    }

    /// Frees the addresses that are held back, if their time is up or a sandbox has found no other.
    func releaseAddresses(after failure: CRIError? = nil) async {
        let isShort: Bool = failure?.description.contains("no IP addresses available") ?? false
        guard let heldAddresses, isShort || heldAddresses.isDue(at: .now()) else { return }
        do { try await host.blocking { try heldAddresses.release() } } catch {
            log.warning("cannot free the pods' earlier addresses: \(error)")
        }
    }

    /// Stops a new sandbox to which a CNI plugin gave an address that Martlet cannot serve, and
    /// throws. The plugin may choose a better one at the next attempt.
    func stopIfUnserved(_ sandbox: PodSandbox, nameservers: [String]) async throws(RuntimeError) {
        guard let clusterRange, let own = clusterRange.address(at: 1),
            let address = IPAddress(sandbox.ip)
        else { return }
        let problem: String
        if address == own {
            problem = "is reserved for cluster DNS and the API relay"
        } else if !expectsOwnRange, !clusterRange.contains(address),
            nameservers.contains(own.description)
        {
            problem = "gets no cluster DNS, because it is outside --cluster-cidr \(clusterRange)"
        } else {
            return
        }
        state.update { $0.sandboxes[sandbox.id]?.pod.isReady = false }
        if let id = state.value.sandboxes[sandbox.id]?.runtimeID {
            // After a failure, the next attempt finds this sandbox and ends up here again.
            try? await client.stopSandbox(id)
        }
        throw RuntimeError(
            "CreatePodSandboxError", "the address \(address) from the CNI plugin \(problem)")
    }
}
