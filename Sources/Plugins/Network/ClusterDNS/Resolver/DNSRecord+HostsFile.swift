import Basics

extension DNSRecord {
    /// Lists that block advertisements have hundreds of thousands.
    static let hostsMax: Int = 10_000

    /// The address records for a text in the format of `/etc/hosts`.
    ///
    /// - Parameter answer: the address to give for one that is listed with a name; nil skips it.
    static func all(
        inHostsFile text: String, ttl: UInt32, answer: (IPAddress, _ name: String) -> IPAddress?
    ) -> [DNSRecord] {
        var records: [DNSRecord] = []
        var seen: Set<DNSRecord> = []
        for line in text.split(whereSeparator: \.isNewline) where records.count < hostsMax {
            let words: [Substring] = line.prefix { $0 != "#" }.split(whereSeparator: \.isWhitespace)
            guard let listed = words.first.flatMap({ IPAddress(String($0)) }) else { continue }
            for word in words.dropFirst() {
                guard let address: IPAddress = answer(listed, word.lowercased()),
                    let name = DNSName(String(word))?.lowercased
                else { continue }
                let record = DNSRecord(
                    name, address.isIPv6 ? .aaaa : .a, ttl: ttl, data: address.bytes)
                if seen.insert(record).inserted { records.append(record) }
            }
        }
        return records
    }
}
