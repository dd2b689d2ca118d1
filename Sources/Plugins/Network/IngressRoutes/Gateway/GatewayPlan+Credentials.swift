import GatewayKinds
import Kinds
import Objects
import Reconciling

/// The Secrets and ConfigMaps that each namespace's listeners use.
struct CredentialUses {
    private var byNamespace: [String: Set<ObjectReference>] = [:]

    var all: Set<ObjectReference> { Set(byNamespace.values.joined()) }

    /// False if the namespace is at its limit.
    mutating func add(_ object: ObjectReference, for namespace: String) -> Bool {
        let isFull: Bool = byNamespace[namespace]?.count ?? 0 >= IngressLimits.secrets
        if !isFull { byNamespace[namespace, default: []].insert(object) }
        return byNamespace[namespace]?.contains(object) == true
    }
}

/// Finds the certificates and CAs that Gateways name.
extension GatewayPlan {
    func resolveCertificates(
        _ state: inout ListenerState, of holder: ObjectReference, _ uses: inout CredentialUses
    ) {
        let invalid: String = "InvalidCertificateRef"
        var faults: [Fault] = []
        if state.listener.mode?.needsCertificate == true, state.listener.certificates.isEmpty {
            faults.append(Fault(invalid, "the listener has no certificateRefs"))
        }
        for named in state.listener.certificates {
            do throws(Fault) {
                let secret = try locate(named, as: .secret, for: holder, reason: invalid, &uses)
                switch listeners.loaded[secret] {
                case nil: state.isPending = true
                case .success(let certificate): state.certificates.append(certificate)
                case .failure(let fault): faults.append(fault)
                }
                if let earlier = listeners.outdated[secret] {
                    if let earlier { state.certificates.append(earlier) }
                    state.lacksCertificate = state.lacksCertificate || earlier == nil
                }
            } catch {
                faults.append(error)
            }
        }
        state.unresolved = faults.first ?? state.listener.unknownKinds
    }

    /// A listener without a usable CA is not served, also while its first one is being read. While
    /// it moves to other ConfigMaps, it keeps the check that it had `earlier`.
    func resolveClientCheck(
        _ state: inout ListenerState, of gateway: CompiledGateway, earlier: ListenerState?,
        _ uses: inout CredentialUses
    ) {
        guard state.listener.mode?.needsCertificate == true,
            let check = gateway.clientCheck(onPort: state.listener.key.port)
        else { return }
        var bundles: [String] = []
        var isReading: Bool = false
        var faults: [Fault] = []
        for named in check.authorities {
            let reason: String =
                named.isCore("ConfigMap") ? "InvalidCACertificateRef" : "InvalidCACertificateKind"
            do throws(Fault) {
                let configMap = try locate(
                    named, as: .configMap, for: gateway.reference, reason: reason, &uses)
                guard let loaded = backends.authorities[configMap] else {
                    (state.isPending, isReading) = (true, true)
                    continue
                }
                bundles.append(try loaded.get())
            } catch {
                faults.append(error)
            }
        }
        state.unresolved = faults.first ?? state.unresolved
        let kept: ListenerState? =
            isReading && earlier?.listener.key == state.listener.key ? earlier : nil
        if let authorities = kept?.clientAuthorities {
            state.clientAuthorities = authorities
        } else if check.isOptional, let authorities = kept?.invitedAuthorities {
            state.invitedAuthorities = authorities
        } else if bundles.isEmpty {
            state.clientFault = Fault("NoValidCACertificate", "no CA for clients can be used")
        } else if check.isOptional {
            state.invitedAuthorities = bundles.joined(separator: "\n")
        } else {
            state.clientAuthorities = bundles.joined(separator: "\n")
        }
    }

    func resolveIdentity(of gateway: CompiledGateway, _ uses: inout CredentialUses) -> GatewayState
    {
        var state = GatewayState()
        guard let named = gateway.clientCertificate else { return state }
        let invalid: String = "InvalidClientCertificateRef"
        do {
            let secret = try locate(
                named, as: .secret, for: gateway.reference, reason: invalid, &uses)
            switch listeners.loaded[secret] {
            case nil:
                state.isPending = true
            case .success(let certificate): state.identity = certificate
            case .failure(let fault):
                state.identity = listeners.outdated[secret] ?? nil
                state.unresolved = Fault(invalid, fault.message)
            }
        } catch {
            state.unresolved = error
        }
        return state
    }

    /// The object that the user may have read. Throws the reason, unless a grant is missing.
    private func locate(
        _ named: GatewayAPI.Reference, as kind: ResourceKind, for user: ObjectReference,
        reason: String, _ uses: inout CredentialUses
    ) throws(Fault) -> ObjectReference {
        let name: String = "\(named.kind) \(named.namespace)/\(named.name)"
        guard permits(named, from: user) else {
            throw Fault("RefNotPermitted", "no ReferenceGrant allows \(name)")
        }
        guard named.isCore(kind.kind), name.count(where: { $0 == "/" }) == 1 else {
            throw Fault(reason, "\(name) is not a \(kind.kind)")
        }
        let object = ObjectReference(kind, namespace: named.namespace, name: named.name)
        guard uses.add(object, for: user.namespace) else {
            throw Fault(
                reason, "the namespace would exceed \(IngressLimits.secrets) Secrets and CAs")
        }
        return object
    }
}
