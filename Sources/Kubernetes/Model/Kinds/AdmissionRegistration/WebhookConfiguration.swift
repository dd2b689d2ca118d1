import CEL
import Documents
public import Objects
import Views

extension ResourceKind {
    public static let mutatingWebhookConfiguration: ResourceKind = admissionRegistration(
        "MutatingWebhookConfiguration", plural: "mutatingwebhookconfigurations"
    ) { configureWebhooks(&$0, isMutating: true) }

    public static let validatingWebhookConfiguration: ResourceKind = admissionRegistration(
        "ValidatingWebhookConfiguration", plural: "validatingwebhookconfigurations"
    ) { configureWebhooks(&$0, isMutating: false) }
}

private func configureWebhooks(_ rules: inout KindRules, isMutating: Bool) {
    rules.generationFields = [["webhooks"]]
    rules.defaults = { configuration in
        configuration.updateEach("webhooks") { webhook in
            Defaults.requestMatch(&webhook)
            webhook.fill(["failurePolicy": "Fail", "timeoutSeconds": 10])
            if isMutating { webhook.fill(["reinvocationPolicy": "Never"]) }
            webhook["clientConfig"]?.updatePresent("service") { $0.fill(["port": 443]) }
        }
    }
    rules.validate = validate
    let count: Column<JSON> = .integer("Webhooks", "The number of webhooks.") {
        Int64($0.items(at: "webhooks").count)
    }
    rules.table = TablePrinter([Column<JSON>.name, count, .age])
}

private func validate(_ configuration: Field) {
    var names = SeenValues()
    let environment: CELEnvironment = .admission().budgeted
    for webhook in configuration["webhooks"].items {
        let name: Field = webhook["name"]
        name.requireUnique(NameRules.dnsSubdomain, in: &names)
        if !name.isEmpty, name.text.split(separator: ".").count < 3 {
            name.invalid("must be a domain with at least three segments")
        }
        webhook.checkRequestMatch()
        webhook["failurePolicy"].oneOf(["Fail", "Ignore"])
        webhook["reinvocationPolicy"].oneOf(["IfNeeded", "Never"])
        webhook["sideEffects"].requirePresent()?.oneOf(["None", "NoneOnDryRun"])
        webhook["timeoutSeconds"].within(1...30)
        webhook["clientConfig"].checkWebhookClient()
        webhook["matchConditions"].checkMatchConditions(in: environment)
        let versions: Field = webhook["admissionReviewVersions"]
        versions.require()
        var seen: Set<String> = []
        for version in versions.items {
            version.check(NameRules.dns1035Label)
            if !seen.insert(version.text).inserted { version.invalid("duplicate version") }
        }
        if !seen.isEmpty, seen.isDisjoint(with: ["v1", "v1beta1"]) {
            versions.invalid("must include v1 or v1beta1")
        }
    }
}
