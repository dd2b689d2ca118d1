import Documents
import FoundationEssentials
import Objects

extension ValidatedField {
    /// Checks the `clientConfig` of a webhook.
    func checkWebhookClient() {
        let service: Field = self["service"]
        guard self["url"].exists != service.exists else {
            return required("exactly one of url or service is required")
        }
        guard service.exists else { return self["url"].checkWebhookURL() }
        service.requireAll("name", "namespace")
        service["port"].within(1...65535)
        let path: Field = service["path"]
        if path.isEmpty { return }
        if !path.text.hasPrefix("/") { path.invalid("must start with a '/'") }
        var segments: [Substring] = path.text.dropFirst().split(
            separator: "/", omittingEmptySubsequences: false)
        if segments.last == "" { segments.removeLast() }
        path.check { _ in segments.flatMap { NameRules.dnsSubdomain(String($0)) } }
    }

    private func checkWebhookURL() {
        guard let url = URLComponents(string: text) else { return invalid("must be a valid URL") }
        if url.scheme != "https" { invalid("'https' is the only allowed URL scheme") }
        if url.host?.isEmpty ?? true { invalid("host must be specified") }
        if !(1...65535).contains(url.port ?? 443) { invalid("the port is out of range") }
        if url.user != nil || url.query != nil || url.fragment != nil {
            invalid("must not have user information, a query or a fragment")
        }
    }
}
