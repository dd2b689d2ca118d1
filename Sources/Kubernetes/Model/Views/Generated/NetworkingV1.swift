// Made by tools/generators/make-schema. Do not edit.
// swift-format-ignore-file

public import Documents

public enum NetworkingV1 {
    public struct HTTPIngressPath: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var path: String {
            get { json.value("path") }
            set { json.setValue("path", newValue) }
        }
        public var pathType: String? {
            get { json.optional("pathType") }
            set { json.setOptional("pathType", newValue) }
        }
        public var backend: NetworkingV1.IngressBackend {
            get { json.value("backend") }
            set { json.setValue("backend", newValue) }
        }
    }
    public struct HTTPIngressRuleValue: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var paths: [NetworkingV1.HTTPIngressPath] {
            get { json.list("paths") }
            set { json.setList("paths", newValue) }
        }
    }
    public struct IPAddress: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var metadata: MetaV1.ObjectMeta {
            get { json.value("metadata") }
            set { json.setValue("metadata", newValue) }
        }
        public var spec: NetworkingV1.IPAddressSpec {
            get { json.value("spec") }
            set { json.setValue("spec", newValue) }
        }
    }
    public struct IPAddressSpec: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var parentRef: NetworkingV1.ParentReference {
            get { json.value("parentRef") }
            set { json.setValue("parentRef", newValue) }
        }
    }
    public struct IPBlock: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var cidr: String {
            get { json.value("cidr") }
            set { json.setRequired("cidr", newValue) }
        }
        public var except: [String] {
            get { json.list("except") }
            set { json.setList("except", newValue) }
        }
    }
    public struct Ingress: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var metadata: MetaV1.ObjectMeta {
            get { json.value("metadata") }
            set { json.setValue("metadata", newValue) }
        }
        public var spec: NetworkingV1.IngressSpec {
            get { json.value("spec") }
            set { json.setValue("spec", newValue) }
        }
        public var status: NetworkingV1.IngressStatus {
            get { json.value("status") }
            set { json.setValue("status", newValue) }
        }
    }
    public struct IngressBackend: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var service: NetworkingV1.IngressServiceBackend {
            get { json.value("service") }
            set { json.setValue("service", newValue) }
        }
        public var resource: CoreV1.TypedLocalObjectReference {
            get { json.value("resource") }
            set { json.setValue("resource", newValue) }
        }
    }
    public struct IngressClass: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var metadata: MetaV1.ObjectMeta {
            get { json.value("metadata") }
            set { json.setValue("metadata", newValue) }
        }
        public var spec: NetworkingV1.IngressClassSpec {
            get { json.value("spec") }
            set { json.setValue("spec", newValue) }
        }
    }
    public struct IngressClassParametersReference: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var apiGroup: String? {
            get { json.optional("apiGroup") }
            set { json.setOptional("apiGroup", newValue) }
        }
        public var kind: String {
            get { json.value("kind") }
            set { json.setRequired("kind", newValue) }
        }
        public var name: String {
            get { json.value("name") }
            set { json.setRequired("name", newValue) }
        }
        public var scope: String? {
            get { json.optional("scope") }
            set { json.setOptional("scope", newValue) }
        }
        public var namespace: String? {
            get { json.optional("namespace") }
            set { json.setOptional("namespace", newValue) }
        }
    }
    public struct IngressClassSpec: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var controller: String {
            get { json.value("controller") }
            set { json.setValue("controller", newValue) }
        }
        public var parameters: NetworkingV1.IngressClassParametersReference {
            get { json.value("parameters") }
            set { json.setValue("parameters", newValue) }
        }
    }
    public struct IngressLoadBalancerIngress: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var ip: String {
            get { json.value("ip") }
            set { json.setValue("ip", newValue) }
        }
        public var hostname: String {
            get { json.value("hostname") }
            set { json.setValue("hostname", newValue) }
        }
        public var ports: [NetworkingV1.IngressPortStatus] {
            get { json.list("ports") }
            set { json.setList("ports", newValue) }
        }
    }
    public struct IngressLoadBalancerStatus: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var ingress: [NetworkingV1.IngressLoadBalancerIngress] {
            get { json.list("ingress") }
            set { json.setList("ingress", newValue) }
        }
    }
    public struct IngressPortStatus: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var port: Int64 {
            get { json.value("port") }
            set { json.setRequired("port", newValue) }
        }
        public var `protocol`: String {
            get { json.value("protocol") }
            set { json.setRequired("protocol", newValue) }
        }
        public var error: String? {
            get { json.optional("error") }
            set { json.setOptional("error", newValue) }
        }
    }
    public struct IngressRule: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var host: String {
            get { json.value("host") }
            set { json.setValue("host", newValue) }
        }
        public var http: NetworkingV1.HTTPIngressRuleValue {
            get { json.value("http") }
            set { json.setValue("http", newValue) }
        }
    }
    public struct IngressRuleValue: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var http: NetworkingV1.HTTPIngressRuleValue {
            get { json.value("http") }
            set { json.setValue("http", newValue) }
        }
    }
    public struct IngressServiceBackend: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var name: String {
            get { json.value("name") }
            set { json.setRequired("name", newValue) }
        }
        public var port: NetworkingV1.ServiceBackendPort {
            get { json.value("port") }
            set { json.setValue("port", newValue) }
        }
    }
    public struct IngressSpec: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var ingressClassName: String? {
            get { json.optional("ingressClassName") }
            set { json.setOptional("ingressClassName", newValue) }
        }
        public var defaultBackend: NetworkingV1.IngressBackend {
            get { json.value("defaultBackend") }
            set { json.setValue("defaultBackend", newValue) }
        }
        public var tls: [NetworkingV1.IngressTLS] {
            get { json.list("tls") }
            set { json.setList("tls", newValue) }
        }
        public var rules: [NetworkingV1.IngressRule] {
            get { json.list("rules") }
            set { json.setList("rules", newValue) }
        }
    }
    public struct IngressStatus: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var loadBalancer: NetworkingV1.IngressLoadBalancerStatus {
            get { json.value("loadBalancer") }
            set { json.setValue("loadBalancer", newValue) }
        }
    }
    public struct IngressTLS: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var hosts: [String] {
            get { json.list("hosts") }
            set { json.setList("hosts", newValue) }
        }
        public var secretName: String {
            get { json.value("secretName") }
            set { json.setValue("secretName", newValue) }
        }
    }
    public struct NetworkPolicy: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var metadata: MetaV1.ObjectMeta {
            get { json.value("metadata") }
            set { json.setValue("metadata", newValue) }
        }
        public var spec: NetworkingV1.NetworkPolicySpec {
            get { json.value("spec") }
            set { json.setValue("spec", newValue) }
        }
    }
    public struct NetworkPolicyEgressRule: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var ports: [NetworkingV1.NetworkPolicyPort] {
            get { json.list("ports") }
            set { json.setList("ports", newValue) }
        }
        public var to: [NetworkingV1.NetworkPolicyPeer] {
            get { json.list("to") }
            set { json.setList("to", newValue) }
        }
    }
    public struct NetworkPolicyIngressRule: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var ports: [NetworkingV1.NetworkPolicyPort] {
            get { json.list("ports") }
            set { json.setList("ports", newValue) }
        }
        public var from: [NetworkingV1.NetworkPolicyPeer] {
            get { json.list("from") }
            set { json.setList("from", newValue) }
        }
    }
    public struct NetworkPolicyPeer: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var podSelector: MetaV1.LabelSelector {
            get { json.value("podSelector") }
            set { json.setValue("podSelector", newValue) }
        }
        public var namespaceSelector: MetaV1.LabelSelector {
            get { json.value("namespaceSelector") }
            set { json.setValue("namespaceSelector", newValue) }
        }
        public var ipBlock: NetworkingV1.IPBlock {
            get { json.value("ipBlock") }
            set { json.setValue("ipBlock", newValue) }
        }
    }
    public struct NetworkPolicyPort: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var `protocol`: String? {
            get { json.optional("protocol") }
            set { json.setOptional("protocol", newValue) }
        }
        public var port: JSON? {
            get { json.optional("port") }
            set { json.setOptional("port", newValue) }
        }
        public var endPort: Int64? {
            get { json.optional("endPort") }
            set { json.setOptional("endPort", newValue) }
        }
    }
    public struct NetworkPolicySpec: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var podSelector: MetaV1.LabelSelector {
            get { json.value("podSelector") }
            set { json.setValue("podSelector", newValue) }
        }
        public var ingress: [NetworkingV1.NetworkPolicyIngressRule] {
            get { json.list("ingress") }
            set { json.setList("ingress", newValue) }
        }
        public var egress: [NetworkingV1.NetworkPolicyEgressRule] {
            get { json.list("egress") }
            set { json.setList("egress", newValue) }
        }
        public var policyTypes: [String] {
            get { json.list("policyTypes") }
            set { json.setList("policyTypes", newValue) }
        }
    }
    public struct ParentReference: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var group: String {
            get { json.value("group") }
            set { json.setValue("group", newValue) }
        }
        public var resource: String {
            get { json.value("resource") }
            set { json.setValue("resource", newValue) }
        }
        public var namespace: String {
            get { json.value("namespace") }
            set { json.setValue("namespace", newValue) }
        }
        public var name: String {
            get { json.value("name") }
            set { json.setValue("name", newValue) }
        }
    }
    public struct ServiceBackendPort: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var name: String {
            get { json.value("name") }
            set { json.setValue("name", newValue) }
        }
        public var number: Int64 {
            get { json.value("number") }
            set { json.setValue("number", newValue) }
        }
    }
}
