import Kinds
public import Objects
public import Reconciling

// Kubernetes' accounts and subresources, for the controllers where they are not simply `component`.

extension DeploymentController {
    public func attribution(for kind: ResourceKind) -> Attribution {
        .account(component).through(kind == .deployment ? .status : .none)
    }
}

extension Autoscaler {
    package func attribution(for kind: ResourceKind) -> Attribution {
        .account(component).through(.scale)
    }
}

extension DaemonSetController {
    func attribution(for kind: ResourceKind) -> Attribution {
        .account("daemon-set-controller")
    }
}

extension GarbageCollector {
    public func attribution(for kind: ResourceKind) -> Attribution {
        .account("generic-garbage-collector")
    }
}

extension TaintEvictionController {
    public func attribution(for kind: ResourceKind) -> Attribution {
        .account("node-controller")
    }
}

extension PodRangeController {
    public func attribution(for kind: ResourceKind) -> Attribution {
        .account("node-controller")
    }
}

extension EndpointsController {
    public func attribution(for kind: ResourceKind) -> Attribution {
        .account(kind == .endpointSlice ? "endpointslice-controller" : component)
    }
}

extension EndpointsMirror {
    public func attribution(for kind: ResourceKind) -> Attribution {
        .account("endpointslicemirroring-controller")
    }
}

extension NamespaceObjects {
    public func attribution(for kind: ResourceKind) -> Attribution {
        .account(kind == .configMap ? "root-ca-cert-publisher" : component)
    }
}

extension TokenSecretController {
    func attribution(for kind: ResourceKind) -> Attribution {
        .user("system:kube-controller-manager")
    }
}

extension ClaimBinder {
    func attribution(for kind: ResourceKind) -> Attribution {
        .account("persistent-volume-binder")
    }
}

extension SwapHolds {
    func attribution(for kind: ResourceKind) -> Attribution {
        .account("persistent-volume-binder")
    }
}

extension VolumeLifecycle {
    func attribution(for kind: ResourceKind) -> Attribution {
        .account("persistent-volume-binder")
    }
}

extension SystemNamespaces {
    public func attribution(for kind: ResourceKind) -> Attribution {
        .apiServer
    }
}

extension DefinitionController {
    public func attribution(for kind: ResourceKind) -> Attribution {
        .apiServer.through(kind == .customResourceDefinition ? .status : .none)
    }
}
