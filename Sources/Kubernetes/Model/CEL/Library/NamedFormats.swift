import Objects

private enum NamedFormat: String, CaseIterable, OpaqueValue {
    case dns1123Label, dns1123Subdomain, dns1035Label, qualifiedName, labelValue
    case dns1123LabelPrefix, dns1123SubdomainPrefix, dns1035LabelPrefix
    case uri, uuid, byte, date, datetime

    static let celType: CELType = .opaque("kubernetes.NamedFormat")

    func problems(_ text: String) -> [String] {
        // A prefix may end with a dash, because a suffix is added to it.
        let completed: String = text != "-" && text.hasSuffix("-") ? "\(text.dropLast())a" : text
        switch self {
        case .dns1123Label: return NameRules.dnsLabel(text)
        case .dns1123Subdomain: return NameRules.dnsSubdomain(text)
        case .dns1035Label: return NameRules.dns1035Label(text)
        case .qualifiedName: return NameRules.qualifiedName(text)
        case .labelValue: return NameRules.labelValue(text)
        case .dns1123LabelPrefix: return NameRules.dnsLabel(completed)
        case .dns1123SubdomainPrefix: return NameRules.dnsSubdomain(completed)
        case .dns1035LabelPrefix: return NameRules.dns1035Label(completed)
        case .uri, .uuid, .byte, .date, .datetime:
            return StringFormat(rawValue)?.accepts(text) == true ? [] : ["invalid \(rawValue)"]
        }
    }
}

extension Library {
    mutating func addNamedFormats() {
        let type: CELType = NamedFormat.celType
        for format in NamedFormat.allCases {
            add("format." + format.rawValue, [], type) { _ in .opaque(format) }
        }
        add("format.named", [.string], .optional(type), size: .atMost(1)) { arguments in
            .optional(NamedFormat(rawValue: arguments[0].text).map { CELValue.opaque($0) })
        }
        add(".validate", [type, .string], .optional(.list(.string)), cost: .namedFormat) {
            let problems: [String] = try $0[0].unwrap(NamedFormat.self).problems($0[1].text)
            return .optional(problems.isEmpty ? nil : CELValue(strings: problems))
        }
    }
}
