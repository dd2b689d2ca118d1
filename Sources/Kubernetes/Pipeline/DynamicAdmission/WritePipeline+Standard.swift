package import Admission
package import Logging
import NIOCore
import NIOPosix
package import ObjectCache
package import Pipeline
package import RBAC
package import Streams

extension WritePipeline {
    /// The pipeline of a cluster. Every writer uses this one, and they differ only in the identity
    /// that their `WriteOptions` give.
    package static func standard(
        cache: ObjectCache, services: ServiceAllocator, authorizer: ClusterAuthorizer,
        extensions: DynamicAdmission
    ) -> WritePipeline {
        var chain: AdmissionChain = .standard
        chain.allocators.append(services)
        authorizer.register(in: &chain)
        chain.mutators.append(extensions)
        chain.validators.append(ParameterAccess(authorizer: authorizer))
        chain.validators.append(extensions)
        return WritePipeline(cache: cache, plugins: chain, authorizer: authorizer)
    }

    /// The same for a process that needs none of the parts by itself. Without `backends`, only
    /// webhooks with a URL are reached.
    package static func standard(
        cache: ObjectCache, services: ServiceAllocator = .standard, backends: BackendClient? = nil,
        log: Logger
    ) -> WritePipeline {
        let client = backends ?? BackendClient(group: MultiThreadedEventLoopGroup.singleton)
        return standard(
            cache: cache, services: services, authorizer: ClusterAuthorizer(cache: cache),
            extensions: DynamicAdmission(cache: cache, backends: client, log: log))
    }
}
