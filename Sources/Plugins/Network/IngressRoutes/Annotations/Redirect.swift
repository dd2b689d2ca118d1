/// An answer that sends the client to another URL.
package struct Redirect: Sendable {
    private let status: Int
    private let location: RequestTemplate

    private init?(_ status: Int, _ text: String) {
        guard let location = RequestTemplate(text) else { return nil }
        (self.status, self.location) = (status, location)
    }

    /// The redirect for all requests of a route.
    static func ofRoute(_ reader: inout AnnotationReader) -> Redirect? {
        let expected: String = "a URL or path with supported variables"
        var found: Redirect?
        if reader.peek("rewrite-target").map(isURL) == true {
            found = reader.read("rewrite-target", expecting: expected) { text in
                // As in nginx, a final question mark drops the client's query.
                if text.last == "?" { return Redirect(302, String(text.dropLast())) }
                return Redirect(302, text + (text.contains("?") ? "&$args" : "$is_args$args"))
            }
        }
        for (name, usual) in [("permanent-redirect", 301), ("temporal-redirect", 302)]
        where reader.hasValue(name) {
            let code: String? = reader.choice(name + "-code", "301", "302", "303", "307", "308")
            let redirect: Redirect? = reader.read(name, expecting: expected) {
                isURL($0) || $0.first == "/" ? Redirect(code.flatMap { Int($0) } ?? usual, $0) : nil
            }
            found = redirect ?? found
        }
        return found
    }

    /// The redirect for the path `/` of a host.
    static func appRoot(_ reader: inout AnnotationReader) -> Redirect? {
        reader.read("app-root", expecting: "a path other than /") {
            $0.first == "/" && $0 != "/" ? Redirect(302, "$scheme://$http_host" + $0) : nil
        }
    }

    /// Keeps everything of the URL but its host.
    static func toHost(_ host: String) -> Redirect? {
        Redirect(308, "$scheme://\(host)$is_request_port$request_port$request_uri")
    }

    /// To a page that gets the client's URL in `parameter`, unless `url` sets that itself.
    static func signIn(_ url: String, parameter: String) -> Redirect? {
        guard isURL(url) || url.first == "/" else { return nil }
        if url.contains("?\(parameter)=") || url.contains("&\(parameter)=") {
            return Redirect(302, url)
        }
        let back: String = "\(parameter)=$scheme://$http_host$escaped_request_uri"
        return Redirect(302, url + (url.contains("?") ? "&" : "?") + back)
    }

    package func answer(_ values: RequestTemplate.Values) throws(Refusal) -> Refusal {
        // With `/$1`, a client could otherwise make it `//host`.
        let site: String =
            location.text.first == "/" ? "\(values.scheme)://\(values.authority)" : ""
        let url: String = try location.filled(with: values)
        return Refusal(status, "redirected", headers: ["location": site + url])
    }

    private static func isURL(_ text: String) -> Bool {
        ["http://", "https://", "$scheme://"].contains { text.hasPrefix($0) }
    }
}
