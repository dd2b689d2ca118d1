import Basics
import Documents

/// The page of `--report`: its markup and style, the run as JSON, and a script that draws it.
enum ReportPage {
    static func html(_ run: JSON) -> Bytes {
        // Without "<", no text can end the element that holds it.
        let data = run.bytes().split(separator: UInt8(ascii: "<"), omittingEmptySubsequences: false)
            .joined(separator: #"\u003c"#.utf8)
        let page: String = """
            <!doctype html>
            <html lang="en">
            <meta charset="utf-8">
            <meta name="viewport" content="width=device-width, initial-scale=1">
            <title>raft-fuzz</title>
            <style>\(style)</style>
            \(body)
            <script id="run" type="application/json">\(String(decoding: Bytes(data), as: UTF8.self))
            </script>
            <script type="module">\(wording)\n\(chart)\n\(pathChart)\n\(controls)</script>
            </html>

            """
        return Bytes(page.utf8)
    }

    private static let body: String = """
        <header><h1></h1><strong id="verdict"></strong><span id="totals"></span></header>
        <noscript>This page needs JavaScript to draw the run.</noscript>
        <p><code id="command"></code></p>
        <section id="violation" role="alert" hidden><h2></h2><p></p></section>
        <section>
          <nav><span id="views"></span><span id="moves"></span>
            <small>Drag to zoom. Click for details and log positions.</small></nav>
          <svg id="chart" role="img" aria-label="Replicas and clients over time"></svg>
          <div id="legend"></div>
        </section>
        <section id="details" aria-live="polite" hidden><h2></h2><pre></pre></section>
        <section id="keys" hidden><h2>The first 300 keys at the end</h2><table></table></section>
        <section id="replicas"><h2></h2><table></table></section>
        <div class="columns">
          <section id="events"><h2></h2><div><table></table></div></section>
          <section id="operations"><h2></h2><div><table></table></div></section>
        </div>
        <section id="drawn"><h2>What this seed drew</h2><p id="settings"></p></section>
        """

    private static let style: String = """
        :root { color-scheme: light dark; --page: #f5f6f8; --card: #fff; --ink: #1b2330;
          --soft: #5b6676; --line: #dde1e7; --calm: #d9e4f2; --red: #c62828; }
        @media (prefers-color-scheme: dark) { :root { --page: #12161c; --card: #1b212a;
          --ink: #e6eaf0; --soft: #9aa6b6; --line: #333c49; --calm: #34455c; --red: #ff7b72; } }
        body { margin: 16px 20px; font: 14px/1.45 system-ui, sans-serif; color: var(--ink);
          background: var(--page); overflow-wrap: anywhere; }
        header, nav, #legend { display: flex; flex-wrap: wrap; gap: 4px 14px; align-items: center; }
        h1 { font-size: 20px; margin: 0; } h2 { font-size: 14px; margin: 0 0 4px; }
        p, pre { margin: 6px 0; white-space: pre-wrap; } code, pre { font-size: 13px; }
        small, #totals, #legend, #settings, th { color: var(--soft); }
        section { background: var(--card); border: 1px solid var(--line); border-radius: 8px;
          padding: 10px 14px; margin-top: 10px; min-width: 0; }
        #verdict { color: #fff; background: #1a7f4b; padding: 2px 12px; border-radius: 12px; }
        #verdict.broken { background: #c62828; }
        #violation { border-color: var(--red); } #violation h2 { color: var(--red); }
        button { font: inherit; color: inherit; background: none; cursor: pointer;
          border: 1px solid var(--line); border-radius: 5px; white-space: nowrap; }
        nav button { padding: 3px 10px; margin: 2px 4px 2px 0; }
        button:hover, button[aria-pressed=true] { background: var(--calm); }
        #chart { display: block; width: 100%; user-select: none; touch-action: pan-y; }
        text { font-size: 12px; fill: var(--text, var(--ink)); pointer-events: none; }
        .tick { fill: var(--soft); } line { stroke: var(--line); }
        rect, path { fill: var(--fill); } g { cursor: pointer; }
        #legend { font-size: 12px; }
        #legend i { display: inline-block; width: 11px; height: 11px; margin: 0 5px -1px 0;
          border-radius: 2px; background: var(--fill); }
        .leader { --fill: #1a7f4b; --text: #fff; } .follower { --fill: var(--calm); }
        .pre-candidate { --fill: #fbe3a1; --text: #1b2330; } .phase { --fill: var(--line); }
        .candidate { --fill: #f0a824; --text: #1b2330; } .down { --fill: #59606b; --text: #fff; }
        .learner { --fill: #a5e0e0; --text: #1b2330; } .paused { --fill: #8660c4; --text: #fff; }
        .joining { --fill: #d8cdbf; --text: #1b2330; } .fault { --fill: var(--ink); }
        .partition { --fill: #f3b3ae; --text: #5e1210; }
        .write { --fill: #2563c9; --text: #fff; } .read { --fill: #4cb8d4; --text: #1b2330; }
        .refused { --fill: #c2410c; --text: #fff; } .unknown { --fill: #8b94a366; }
        .shade { --fill: #e5484d1c; pointer-events: none; }
        .brush { --fill: #2563c933; pointer-events: none; }
        .chosen rect { stroke: var(--ink); stroke-width: 2; }
        .broke { --text: var(--red); font-weight: 600; pointer-events: none; }
        line.broke { stroke: var(--red); stroke-width: 2; stroke-dasharray: 5 3; }
        .step, .message { --fill: var(--ink); } .request { --fill: #3b78de; --text: #3b78de; }
        .stalled { --fill: #8660c4; --text: #fff; } .undelivered { --fill: #8b94a3; }
        .crash { --fill: var(--red); --text: var(--red); font-weight: 600; }
        g line, .undelivered path { stroke: var(--fill); stroke-width: 1.3; }
        .undelivered line { stroke-dasharray: 3 2; }
        .label { font-size: 11px; stroke: var(--card); stroke-width: 3; paint-order: stroke; }
        .columns { display: grid; gap: 0 10px; } .columns div { max-height: 360px; overflow: auto; }
        @media (min-width: 900px) { .columns { grid-template-columns: 1fr 2fr; } }
        #replicas { overflow: auto; } .members { --fill: var(--line); }
        table { border-collapse: collapse; width: 100%; font-size: 13px; overflow-wrap: normal; }
        td, th { text-align: left; vertical-align: top; padding: 3px 12px 3px 0;
          border-bottom: 1px solid var(--line); }
        td:first-child { white-space: nowrap; font-variant-numeric: tabular-nums; }
        """
}
