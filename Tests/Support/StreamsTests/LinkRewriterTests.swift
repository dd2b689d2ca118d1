import Streams
import Testing

struct LinkRewriterTests {
    /// `@` marks where the prefix belongs.
    @Test(arguments: [
        #"<a href="@/x">href="/y"</a>"#, #"<IMG alt="a>b src=/c" SRC = '@/x'>"#,
        "1 < 2 <form action=@/x method=post>", #"<a href="x"><a href="//other/x"><a href="/p/x">"#,
        #"<script src="@/s">w('<a href="/x">')</SCRIPT><a href="@/">"#,
        #"<!-- it's > <a href="/x"> --><a href="@/ü">"#, #"<><=><a href=><a href="/cut"#,
    ])
    func rewritesWhereverThePageIsSplit(page: String) {
        let input: [UInt8] = page.utf8.filter { $0 != 0x40 }
        let expected: String = page.split(separator: "@").joined(separator: "/p")
        for cut in input.indices {
            var links = LinkRewriter(prefix: "/p", host: "api")
            var output: [UInt8] = links.rewrite(html: Array(input[..<cut]))
            output += links.rewrite(html: Array(input[cut...]))
            output += links.rewrite(html: nil)
            #expect(String(decoding: output, as: UTF8.self) == expected)
        }
    }

    @Test func rewritesOnlyItsOwnHost() {
        let links = LinkRewriter(prefix: "/p", host: "api")
        #expect(links.rewrite(url: "http://api/x?y") == "/p/x?y")
        #expect(links.rewrite(url: "http://api.test/x") == "http://api.test/x")
    }
}
