/// Where an HTTP probe goes next. A redirect to another host is not followed.
struct ProbeRedirect {
    var port: Int
    var path: String
    var isTLS: Bool

    init?(_ location: String, host: String, port: Int, path: String, isTLS: Bool) {
        guard !location.isEmpty else { return nil }
        self.port = port
        self.isTLS = isTLS
        guard let scheme = ["http://", "https://", "//"].first(where: { location.hasPrefix($0) })
        else {
            let file: Substring = path.prefix { $0 != "?" }
            let folder: Substring = file[..<(file.lastIndex(of: "/") ?? file.startIndex)]
            self.path = location.hasPrefix("/") ? location : "\(folder)/\(location)"
            return
        }
        let authority: Substring = location.dropFirst(scheme.count).prefix {
            $0 != "/" && $0 != "?"
        }
        self.path = String(location[authority.endIndex...])
        if scheme != "//" { self.isTLS = scheme == "https://" }
        self.port = self.isTLS ? 443 : 80
        if authority == host { return }
        guard authority.hasPrefix(host + ":"),
            let number = UInt16(authority.dropFirst(host.count + 1))
        else { return nil }
        self.port = Int(number)
    }
}
