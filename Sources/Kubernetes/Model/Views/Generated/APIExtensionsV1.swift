// Made by tools/generators/make-schema. Do not edit.
// swift-format-ignore-file

public import Basics
public import Documents

public enum APIExtensionsV1 {
    public struct CustomResourceColumnDefinition: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var name: String {
            get { json.value("name") }
            set { json.setRequired("name", newValue) }
        }
        public var type: String {
            get { json.value("type") }
            set { json.setRequired("type", newValue) }
        }
        public var format: String {
            get { json.value("format") }
            set { json.setValue("format", newValue) }
        }
        public var description: String {
            get { json.value("description") }
            set { json.setValue("description", newValue) }
        }
        public var priority: Int64 {
            get { json.value("priority") }
            set { json.setValue("priority", newValue) }
        }
        public var jsonPath: String {
            get { json.value("jsonPath") }
            set { json.setRequired("jsonPath", newValue) }
        }
    }
    public struct CustomResourceConversion: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var strategy: String {
            get { json.value("strategy") }
            set { json.setRequired("strategy", newValue) }
        }
        public var webhook: APIExtensionsV1.WebhookConversion {
            get { json.value("webhook") }
            set { json.setValue("webhook", newValue) }
        }
    }
    public struct CustomResourceDefinition: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var metadata: MetaV1.ObjectMeta {
            get { json.value("metadata") }
            set { json.setValue("metadata", newValue) }
        }
        public var spec: APIExtensionsV1.CustomResourceDefinitionSpec {
            get { json.value("spec") }
            set { json.setValue("spec", newValue) }
        }
        public var status: APIExtensionsV1.CustomResourceDefinitionStatus {
            get { json.value("status") }
            set { json.setValue("status", newValue) }
        }
    }
    public struct CustomResourceDefinitionCondition: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var type: String {
            get { json.value("type") }
            set { json.setRequired("type", newValue) }
        }
        public var status: String {
            get { json.value("status") }
            set { json.setRequired("status", newValue) }
        }
        public var lastTransitionTime: WallTime? {
            get { json.time("lastTransitionTime") }
            set { json.setTime("lastTransitionTime", newValue) }
        }
        public var reason: String {
            get { json.value("reason") }
            set { json.setValue("reason", newValue) }
        }
        public var message: String {
            get { json.value("message") }
            set { json.setValue("message", newValue) }
        }
        public var observedGeneration: Int64 {
            get { json.value("observedGeneration") }
            set { json.setValue("observedGeneration", newValue) }
        }
    }
    public struct CustomResourceDefinitionNames: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var plural: String {
            get { json.value("plural") }
            set { json.setRequired("plural", newValue) }
        }
        public var singular: String {
            get { json.value("singular") }
            set { json.setValue("singular", newValue) }
        }
        public var shortNames: [String] {
            get { json.list("shortNames") }
            set { json.setList("shortNames", newValue) }
        }
        public var kind: String {
            get { json.value("kind") }
            set { json.setRequired("kind", newValue) }
        }
        public var listKind: String {
            get { json.value("listKind") }
            set { json.setValue("listKind", newValue) }
        }
        public var categories: [String] {
            get { json.list("categories") }
            set { json.setList("categories", newValue) }
        }
    }
    public struct CustomResourceDefinitionSpec: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var group: String {
            get { json.value("group") }
            set { json.setRequired("group", newValue) }
        }
        public var names: APIExtensionsV1.CustomResourceDefinitionNames {
            get { json.value("names") }
            set { json.setValue("names", newValue) }
        }
        public var scope: String {
            get { json.value("scope") }
            set { json.setRequired("scope", newValue) }
        }
        public var versions: [APIExtensionsV1.CustomResourceDefinitionVersion] {
            get { json.list("versions") }
            set { json.setList("versions", newValue) }
        }
        public var conversion: APIExtensionsV1.CustomResourceConversion {
            get { json.value("conversion") }
            set { json.setValue("conversion", newValue) }
        }
        public var preserveUnknownFields: Bool {
            get { json.value("preserveUnknownFields") }
            set { json.setValue("preserveUnknownFields", newValue) }
        }
    }
    public struct CustomResourceDefinitionStatus: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var conditions: [APIExtensionsV1.CustomResourceDefinitionCondition] {
            get { json.list("conditions") }
            set { json.setList("conditions", newValue) }
        }
        public var acceptedNames: APIExtensionsV1.CustomResourceDefinitionNames {
            get { json.value("acceptedNames") }
            set { json.setValue("acceptedNames", newValue) }
        }
        public var storedVersions: [String] {
            get { json.list("storedVersions") }
            set { json.setList("storedVersions", newValue) }
        }
        public var observedGeneration: Int64 {
            get { json.value("observedGeneration") }
            set { json.setValue("observedGeneration", newValue) }
        }
    }
    public struct CustomResourceDefinitionVersion: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var name: String {
            get { json.value("name") }
            set { json.setRequired("name", newValue) }
        }
        public var served: Bool {
            get { json.value("served") }
            set { json.setRequired("served", newValue) }
        }
        public var storage: Bool {
            get { json.value("storage") }
            set { json.setRequired("storage", newValue) }
        }
        public var deprecated: Bool {
            get { json.value("deprecated") }
            set { json.setValue("deprecated", newValue) }
        }
        public var deprecationWarning: String? {
            get { json.optional("deprecationWarning") }
            set { json.setOptional("deprecationWarning", newValue) }
        }
        public var schema: APIExtensionsV1.CustomResourceValidation {
            get { json.value("schema") }
            set { json.setValue("schema", newValue) }
        }
        public var subresources: APIExtensionsV1.CustomResourceSubresources {
            get { json.value("subresources") }
            set { json.setValue("subresources", newValue) }
        }
        public var additionalPrinterColumns: [APIExtensionsV1.CustomResourceColumnDefinition] {
            get { json.list("additionalPrinterColumns") }
            set { json.setList("additionalPrinterColumns", newValue) }
        }
        public var selectableFields: [APIExtensionsV1.SelectableField] {
            get { json.list("selectableFields") }
            set { json.setList("selectableFields", newValue) }
        }
    }
    public struct CustomResourceSubresourceScale: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var specReplicasPath: String {
            get { json.value("specReplicasPath") }
            set { json.setRequired("specReplicasPath", newValue) }
        }
        public var statusReplicasPath: String {
            get { json.value("statusReplicasPath") }
            set { json.setRequired("statusReplicasPath", newValue) }
        }
        public var labelSelectorPath: String? {
            get { json.optional("labelSelectorPath") }
            set { json.setOptional("labelSelectorPath", newValue) }
        }
    }
    public struct CustomResourceSubresourceStatus: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
    }
    public struct CustomResourceSubresources: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var status: APIExtensionsV1.CustomResourceSubresourceStatus {
            get { json.value("status") }
            set { json.setValue("status", newValue) }
        }
        public var scale: APIExtensionsV1.CustomResourceSubresourceScale {
            get { json.value("scale") }
            set { json.setValue("scale", newValue) }
        }
    }
    public struct CustomResourceValidation: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var openAPIV3Schema: JSON? {
            get { json.optional("openAPIV3Schema") }
            set { json.setOptional("openAPIV3Schema", newValue) }
        }
    }
    public struct SelectableField: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var jsonPath: String {
            get { json.value("jsonPath") }
            set { json.setRequired("jsonPath", newValue) }
        }
    }
    public struct ServiceReference: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var namespace: String {
            get { json.value("namespace") }
            set { json.setRequired("namespace", newValue) }
        }
        public var name: String {
            get { json.value("name") }
            set { json.setRequired("name", newValue) }
        }
        public var path: String? {
            get { json.optional("path") }
            set { json.setOptional("path", newValue) }
        }
        public var port: Int64? {
            get { json.optional("port") }
            set { json.setOptional("port", newValue) }
        }
    }
    public struct WebhookClientConfig: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var url: String? {
            get { json.optional("url") }
            set { json.setOptional("url", newValue) }
        }
        public var service: APIExtensionsV1.ServiceReference {
            get { json.value("service") }
            set { json.setValue("service", newValue) }
        }
        public var caBundle: String {
            get { json.value("caBundle") }
            set { json.setValue("caBundle", newValue) }
        }
    }
    public struct WebhookConversion: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var clientConfig: APIExtensionsV1.WebhookClientConfig {
            get { json.value("clientConfig") }
            set { json.setValue("clientConfig", newValue) }
        }
        public var conversionReviewVersions: [String] {
            get { json.list("conversionReviewVersions") }
            set { json.setList("conversionReviewVersions", newValue) }
        }
    }
}
