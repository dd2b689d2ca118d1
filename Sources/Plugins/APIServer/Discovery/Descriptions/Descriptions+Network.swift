extension Descriptions {
    /// Services, Ingresses and NetworkPolicies.
    static let network: String = """
        Service A stable address and DNS name that forward to a set of pods.
        ServiceSpec The backends of a Service and how it is exposed.
        .selector Traffic goes to the ready pods that have these labels.
        .ports The ports to forward.
        .type How the Service is reached: ClusterIP (default), NodePort, LoadBalancer or \
        ExternalName.
        .clusterIP The address inside the cluster, allocated if empty, or None to have DNS return \
        the pods' addresses.
        .clusterIPs The address in each of ipFamilies, beginning with clusterIP.
        .ipFamilies IPv4 (default), or in a dual-stack cluster IPv6 or both, in the order of \
        clusterIPs.
        .ipFamilyPolicy SingleStack for one family, PreferDualStack for both if the cluster has \
        them, or RequireDualStack.
        .externalIPs Further addresses to serve, which you must route to the nodes; ports in use \
        on a host are left out.
        .externalName The DNS name for which a Service of type ExternalName is an alias.
        .sessionAffinity None (default), or ClientIP to keep each client on one pod, except \
        through the ingress.
        .sessionAffinityConfig How long session affinity lasts.
        .externalTrafficPolicy Cluster (default), or Local to keep the client's address and \
        forward outside traffic only to pods on the receiving node.
        .internalTrafficPolicy Cluster (default), or Local to forward traffic for the cluster IP \
        only to pods on the client's node.
        .trafficDistribution PreferSameNode, or PreferSameZone and its older name PreferClose, use \
        nearby pods if there are any.
        .healthCheckNodePort For a LoadBalancer with the policy Local, the port on which each node \
        says whether it has a ready pod.
        .publishNotReadyAddresses If true, pods get traffic and DNS records even while they are \
        not ready.
        .loadBalancerIP The address that a LoadBalancer asks for, which must be a node's or in the \
        address pool.
        .loadBalancerSourceRanges The CIDRs from which clients may reach the load balancer's \
        address, by default all.
        .loadBalancerClass If set, Martlet leaves the LoadBalancer to the implementation of this \
        name.
        .allocateLoadBalancerNodePorts Set to false to give a LoadBalancer only the node ports \
        that you name.
        ServicePort One forwarded port.
        .name Identifies the port to Ingresses and in SRV records, and is required if there are \
        several.
        .port The port on the Service's address.
        .targetPort The number or name of the pods' port, by default the same as port.
        .nodePort The port on every node, by default from 30000 to 32767, which is allocated if \
        the type needs one.
        .protocol The port's transport: TCP (default), UDP or SCTP.
        .appProtocol What the pods speak, such as kubernetes.io/h2c, grpc or https, which the \
        ingress then uses instead of plain HTTP/1.1.
        SessionAffinityConfig
        .clientIP The settings that apply if sessionAffinity is ClientIP.
        ClientIPConfig
        .timeoutSeconds How long a client's pod is remembered, by default 10800 and at most 86400.
        ServiceStatus
        .loadBalancer Where a Service of type LoadBalancer can be reached.
        .conditions Which addresses the Service has from the address pool, or why it has none.
        LoadBalancerStatus,IngressLoadBalancerStatus
        .ingress One entry for each address at which clients can connect.
        LoadBalancerIngress,IngressLoadBalancerIngress
        .ip An address at which clients can connect.
        .hostname A DNS name at which clients can connect, if the controller publishes one.
        .ports The state of each port at this address, if the controller reports that.
        LoadBalancerIngress
        .ipMode With VIP the nodes forward traffic for this address, and with Proxy they leave it \
        to the load balancer.
        PortStatus,IngressPortStatus
        .port The port that this entry reports on.
        .protocol That port's transport: TCP, UDP or SCTP.
        .error The controller's word for what is wrong with the port, if anything is.
        Ingress Routes HTTP requests from outside the cluster to Services.
        IngressSpec The routes and certificates of an Ingress.
        .ingressClassName The IngressClass whose controller serves these routes; Martlet also \
        serves those without a class.
        .rules Backends by host and path, merged with those of other Ingresses, of which the older \
        wins a conflict.
        .tls The Secrets that hold the certificates of the hosts.
        .defaultBackend Receives the requests that match no rule.
        IngressBackend
        .service The Service whose pods get the requests.
        .resource Would send the requests to another kind of object, which Martlet's ingress does \
        not support.
        IngressServiceBackend
        .name A Service in the Ingress's namespace, of type ExternalName only if the IngressClass \
        allows its target.
        .port One of that Service's ports, by either name or number.
        ServiceBackendPort
        .name Chooses the Service's port by its name.
        .number Chooses the Service's port by its port, and not by its targetPort.
        IngressTLS
        .hosts The names for which the certificate is served, by default the hosts of this \
        Ingress's rules.
        .secretName A Secret in the Ingress's namespace that holds tls.crt and tls.key.
        IngressRule
        .host The host to match: an exact name, *.SUFFIX for one more label, or empty for any.
        .http The routes of this host.
        HTTPIngressRuleValue
        .paths Paths and their backends, of which the longest match wins.
        HTTPIngressPath
        .path What the request's path is compared with, beginning with a slash.
        .pathType Exact, or Prefix to match whole segments, as ImplementationSpecific also does \
        unless the host has ingress-nginx annotations.
        .backend Receives the requests that match.
        IngressStatus
        .loadBalancer Where the Ingress is served, which by default is on the servers whose Nodes \
        are Ready.
        IngressClass Names a controller that serves Ingresses.
        IngressClassSpec
        .controller Who serves the Ingresses of this class; Martlet's own is martlet.io/ingress.
        .parameters An object with settings for another controller, which has no effect on \
        Martlet's.
        IngressClassParametersReference
        .apiGroup The API group of the settings object, omitted for the core group.
        .kind The kind of the settings object.
        .name The name of the settings object.
        .scope Cluster (default), or Namespace if the settings object lies in one.
        .namespace Where the settings object lies, if the scope is Namespace.
        NetworkPolicy Declares which connections a group of pods should accept and make.
        NetworkPolicySpec The connections that some pods are allowed. Policies add up.
        .podSelector The pods to restrict, or all in the namespace if empty, except those on the \
        host network.
        .policyTypes The restricted directions, by default Ingress, and also Egress if there are \
        egress rules.
        .ingress The connections that the pods may accept, besides those from their own host other \
        than its ingress proxy.
        .egress The connections that the pods may open, besides queries to cluster DNS.
        NetworkPolicyIngressRule,NetworkPolicyEgressRule
        .ports The destination ports that this rule allows, or all if empty.
        NetworkPolicyIngressRule
        .from The sources that this rule allows, or all if empty.
        NetworkPolicyEgressRule
        .to The destinations that this rule allows, or all if empty; a Service counts as the pod \
        behind it.
        NetworkPolicyPort
        .protocol The transport to allow: TCP (default), UDP or SCTP.
        .port A number or the name of a port of the destination pod, by default every port.
        .endPort Widens a numeric port to a range that ends with this one.
        NetworkPolicyPeer
        .podSelector Pods with these labels, in the policy's namespace unless namespaceSelector is \
        set.
        .namespaceSelector The pods of namespaces with these labels, narrowed by podSelector if \
        that is set.
        .ipBlock A range of addresses, instead of the selectors.
        IPBlock
        .cidr The range to allow, such as 192.0.2.0/24, which covers only its own address family.
        .except Smaller ranges inside cidr that this entry does not allow.
        """
}
