/// The script of the page, in several parts of one module. Times are microseconds.
extension ReportPage {
    /// The run, and the words for what is in it.
    static let wording: String = #"""
        const $ = selector => document.querySelector(selector);
        const run = JSON.parse($("#run").textContent);
        const spans = list =>
          list.map((item, i) => ({ ...item, end: list[i + 1]?.time ?? run.end }));
        const lanes = run.timeline.lanes.map(spans);
        const cuts = spans(run.timeline.cuts).filter(cut => cut.links.length);
        const phases = spans(run.timeline.phases);
        const members = spans(run.timeline.members);
        const faults = run.timeline.faults, clientFaults = run.timeline.clientFaults ?? [];
        const clientName = client => run.processes?.[client] ?? `client ${client}`;
        const operations =
          run.operations.map(op => ({ ...op, time: op.callTime, end: op.endTime ?? run.end }));
        const clients = [...new Set([...operations, ...clientFaults].map(op => op.client))]
          .sort((a, b) => a - b);
        // A bad history is found at the end of the run, but is about an earlier operation.
        const culprit =
          operations[run.violation?.message.match(/(?:no place for \[|^operation )(\d+):/)?.[1]];
        const lostWrite =
          operations[run.violation?.message.match(/^lost write: operation (\d+)/)?.[1]];
        const brokenAt = run.path ? run.steps * 1e6 : culprit?.end ?? run.end;
        const [noun, nouns] = run.path ? ["member", "Members"] : ["replica", "Replicas"];

        const seconds = (time, digits = 3) =>
          run.path ? `step ${Math.min(run.steps, Math.floor(time / 1e6))}`
            : `${(time / 1e6).toFixed(digits)} s`;
        const during = span => `${seconds(span.time)} to ${seconds(span.end)}`;
        const count = (n, noun) => `${n.toLocaleString("en")} ${noun}${n === 1 ? "" : "s"}`;
        const short = value => String(value).replace(/\.+$/, "…");
        const stateText = state => state.term ? `${state.name}, term ${state.term}` : state.name;
        const faultText = fault =>
          `${fault.name}${fault.replica ? ` at replica ${fault.replica}` : ""}: ${fault.summary}`;

        function cutText(cut) {
          const isCut = (a, b) => cut.links.some(([from, to]) => from === a && to === b);
          const all = lanes.flatMap((lane, i) => lane[0]?.time <= cut.time ? [i + 1] : []);
          const groups = [...new Set(all.map(a => all.filter(b => !isCut(a, b)).join(" ")))];
          if (groups.join(" ").split(" ").length === all.length) return groups.join(" | ");
          return cut.links.filter(([a, b]) => a < b || !isCut(b, a))
            .map(([a, b]) => `${a}${isCut(b, a) ? "↔" : "→"}${b}`).join(", ") + " cut";
        }

        function testText({ value, modRevision, createRevision, unchangedSince }) {
          if (value !== undefined) return `= ${short(value)}`;
          if (unchangedSince !== undefined) return `unchanged since @${unchangedSince}`;
          return createRevision === undefined ? `@${modRevision}` : `created @${createRevision}`;
        }

        function requestText(request) {
          const { type, key, end, revision } = request;
          if (request.compare) {
            // The built-in clients' other comparisons always hold, and make the request unique.
            const tests = request.compare
              .filter(test => run.processes || test.key.startsWith("key"))
              .map(test => `if ${test.key} ${testText(test)}: `);
            return tests.join("") + request.success.map(requestText).join(", ");
          }
          if (type === "put") return `put ${key} = ${short(request.value)}`;
          if (request.lease) return `${type} lease ${request.lease}`;
          const keys = key === "" ? "all" : end ? `[${key}, ${end})` : key;
          return [request.local && "local", type === "range" ? "get" : type, keys,
            revision && `@${revision}`, request.limit && `limit ${request.limit}`]
            .filter(Boolean).join(" ");
        }

        function answerText({ response, outcome, error, applied }) {
          if (!response) {
            return `${outcome}: ${error ?? "no answer"}${applied ? ", but it took effect" : ""}`;
          }
          if (!response.revision) return response.error ?? "ok";
          return `revision ${response.revision}`
            + (run.processes && response.kvs?.length === 1
              ? `, value ${short(response.kvs[0].value).slice(0, 60)}` : "")
            + (response.succeeded === false ? ", comparison failed" : "");
        }

        function operationText(op) {
          const found = (op.response?.kvs ?? op.response?.results?.flat() ?? [])
            .filter(kv => kv.key)
            .map(kv => `\n           ${kv.key} = ${short(kv.value)} @${kv.modRevision}`);
          return `Operation ${op.id}: ${clientName(op.client)} at replica ${op.replica}, `
            + `${during(op)}\n`
            + `request:   ${requestText(op.request)}\nresponse:  ${answerText(op)}`
            + found.join("");
        }

        const isRead = request => request.success?.every(isRead) ?? request.type === "range";
        const kindOf = op =>
          op.outcome !== "ok" ? op.outcome : isRead(op.request) ? "read" : "write";
        const events = [
          ...(run.path ?? []).map((text, i) => ({ time: (i + 1) * 1e6, text })),
          ...members.map(({ time, name }) => ({ time, text: `committed members: ${name}` })),
          ...faults.map(fault => ({ ...fault, text: faultText(fault) })),
          ...clientFaults,
          ...run.timeline.cuts.slice(1).map(cut =>
            ({ ...cut, text: `network: ${cut.links.length ? cutText(cut) : "all links work"}` })),
          ...lanes.flatMap((lane, i) => lane
            .filter((state, n) => /leader|down|paused/.test(state.name + lane[n - 1]?.name))
            .map(state => ({ time: state.time, text: `${noun} ${i + 1}: ${stateText(state)}` }))),
        ].sort((a, b) => a.time - b.time);
        """#

    /// The lanes, for the stretch of time that is in view.
    static let chart: String = #"""
        const chart = $("#chart");
        const left = Math.max(72, ...clients.map(client => 7 * clientName(client).length));
        let view, chosen, width;
        const x = time => left + (width - left)
          * Math.min(1, Math.max(0, (time - view.time) / (view.end - view.time)));
        const inView = item => item.time <= view.end && (item.end ?? item.time) >= view.time;

        function shape(parent, tag, attributes, text = "") {
          const node = document.createElementNS(chart.namespaceURI, tag);
          for (const [name, value] of Object.entries(attributes)) node.setAttribute(name, value);
          node.textContent = text;
          return parent.appendChild(node);
        }

        function group(item, kind, text) {
          const node = shape(chart, "g", { class: item === chosen ? `${kind} chosen` : kind });
          shape(node, "title", {}, text);
          node.onclick = () => choose(item, text);
          return node;
        }

        // Shows the first of the labels that fits.
        function bar(span, kind, y, height, text, labels = []) {
          const node = group(span, kind, text), from = x(span.time);
          const width = Math.max(2, x(span.end) - from - 1);
          shape(node, "rect", { x: from, y, width, height, rx: 2 });
          const label = labels.find(label => label.length * 6.6 + 8 < width);
          if (label) shape(node, "text", { x: from + 5, y: y + height / 2 + 4 }, label);
        }

        function drawFaults(replica, y) {
          for (const fault of faults.filter(fault => fault.replica === replica && inView(fault))) {
            const node = group(fault, "fault", `${seconds(fault.time)}: ${faultText(fault)}`);
            shape(node, "path", { d: `M${x(fault.time)} ${y}l-4.5 -8h9z` });
          }
        }

        function drawAxis(bottom) {
          const least = Math.max(run.path ? 1e6 : 0,
            (view.end - view.time) * (run.path ? 55 : 80) / (width - left));
          const power = 10 ** Math.floor(Math.log10(least));
          const step = power * [1, 2, 5, 10].find(factor => factor * power >= least);
          const digits = Math.max(0, 6 - Math.floor(Math.log10(step)));
          for (let time = Math.ceil(view.time / step) * step; x(time) < width - 20; time += step) {
            shape(chart, "line", { x1: x(time), x2: x(time), y1: 40, y2: bottom });
            const place = { x: x(time), y: bottom + 15, class: "tick", "text-anchor": "middle" };
            shape(chart, "text", place, seconds(time, digits));
          }
        }

        const name = (text, y) => shape(chart, "text", { x: 0, y }, text);

        function beginChart(bottom) {
          width = Math.max(200, chart.clientWidth - 4);
          chart.replaceChildren();
          chart.setAttribute("height", bottom + 26);
          drawAxis(bottom);
          name("phase", 32);
          for (const phase of phases.filter(inView)) {
            bar(phase, "phase", 18, 20, `${phase.name}, ${during(phase)}`, [phase.name]);
          }
        }

        function drawMembership(y) {
          name("members", y + 15);
          for (const span of members.filter(inView)) {
            bar(span, "members", y, 22, `Committed: ${span.name}, ${during(span)}`, [span.name]);
          }
        }

        function drawChart() {
          if (run.path) return drawPath();
          const bottom = 122 + 38 * lanes.filter(lane => lane.length).length + 20 * clients.length;
          beginChart(bottom);
          name("network", 65);
          for (const cut of cuts.filter(inView)) {
            const text = cutText(cut), place = { x: x(cut.time), y: 50, height: bottom - 50 };
            shape(chart, "rect", { ...place, width: x(cut.end) - place.x, class: "shade" });
            bar(cut, "partition", 50, 22, `Partition: ${text}, ${during(cut)}`,
              [text, text.replace(/ |cut/g, "")]);
          }
          drawFaults(0, 50);
          drawMembership(82);
          let y = 118;
          lanes.forEach((lane, i) => {
            if (!lane.length) return;
            name(`replica ${i + 1}`, y + 17);
            for (const state of lane.filter(inView)) {
              const text = stateText(state);
              bar(state, state.name, y, 26, `Replica ${i + 1}: ${text}, ${during(state)}`,
                state.term ? [text, `term ${state.term}`, `${state.term}`] : [text]);
            }
            drawFaults(i + 1, y);
            y += 38;
          });
          clients.forEach((client, row) => name(clientName(client), y + 20 * row + 13));
          for (const fault of clientFaults.filter(inView)) {
            const kind = { killClient: "down", pauseClient: "paused" }[fault.name] ?? "partition";
            bar(fault, kind, y + 20 * clients.indexOf(fault.client), 18,
              `${fault.text}, ${during(fault)}`, [fault.text, fault.name]);
          }
          for (const op of operations.filter(inView)) {
            bar(op, `operation ${kindOf(op)}`, y + 20 * clients.indexOf(op.client) + 2, 14,
              operationText(op), [`at replica ${op.replica}`, `at ${op.replica}`]);
          }
          drawViolation(bottom);
        }

        function drawViolation(bottom) {
          if (!run.violation || !inView({ time: brokenAt })) return;
          const at = x(brokenAt), place = { x: Math.max(170, at - 5), y: 13 };
          shape(chart, "line", { x1: at, x2: at, y1: 4, y2: bottom, class: "broke" });
          shape(chart, "text", { ...place, class: "broke", "text-anchor": "end" },
            culprit ? `violation: operation ${culprit.id}` : "violation");
        }
        """#

    /// The heading, the tables, and moving about.
    static let controls: String = #"""
        function element(tag, properties, ...children) {
          const node = Object.assign(document.createElement(tag), properties);
          node.append(...children);
          return node;
        }
        const button = (text, onclick) => element("button", { onclick }, text);
        const link = op => button(op.id, () => {
          choose(op, operationText(op));
          const margin = Math.max(1e5, op.end - op.time);
          show(op.time - margin, op.end + margin);
          chart.scrollIntoView({ block: "nearest" });
        });

        const row = (tag, cells) => element("tr", {}, ...cells.map(c => element(tag, {}, c)));

        function showReplicas(time) {
          const at = list => list.findLast(item => item.time <= time);
          $("#replicas h2").textContent = `${nouns} at ${seconds(time)}`;
          $("#replicas table").replaceChildren(
            row("th", [noun, "state", "last term/index", "committed", "applied", "members"]),
            ...run.timeline.logs.map(at).flatMap((log, i) => log ? [row("td",
              [i + 1, stateText(at(lanes[i])), log.last, log.commit, log.applied, log.members])]
              : []));
        }

        function fill(noun, items, heads, cells) {
          const all = items.filter(inView), listed = all.slice(0, 300);
          $(`#${noun}s h2`).textContent = `${count(all.length, noun)} in view`
            + (listed.length < all.length ? `; zoom in for those after the first 300` : "");
          $(`#${noun}s table`).replaceChildren(row("th", ["time", ...heads]),
            ...listed.map(item => row("td", [seconds(item.time), ...cells(item)])));
        }

        function show(from, to, name) {
          const length = Math.max(1000, Math.min(run.end, to - from));
          const time = Math.max(0, Math.min(from, run.end - length));
          view = { time, end: time + length };
          for (const node of $("#views").children) node.ariaPressed = node.textContent === name;
          drawChart();
          showReplicas(name === "Violation" ? brokenAt : view.end);
          fill("event", events, ["event"], event => [event.text]);
          fill("operation", operations, ["id", "client", "replica", "request", "response"],
            op => [link(op), run.processes?.[op.client] ?? op.client, op.replica,
              requestText(op.request), answerText(op)]);
        }

        function choose(item, text) {
          const [heading, ...lines] = text.split("\n");
          chosen = item;
          $("#details").hidden = false;
          $("#details h2").textContent = heading;
          $("#details pre").textContent = lines.join("\n");
          drawChart();
        }

        chart.onpointerdown = down => {
          const timeAt = event => view.time + (view.end - view.time)
            * (event.clientX - chart.getBoundingClientRect().x - left) / (width - left);
          const range = event => [timeAt(down), timeAt(event)].sort((a, b) => a - b);
          const brush = shape(chart, "rect", { class: "brush", height: "100%" });
          window.onpointermove = event => {
            const [from, to] = range(event).map(x);
            brush.setAttribute("x", from);
            brush.setAttribute("width", to - from);
          };
          window.onpointerup = window.onpointercancel = event => {
            window.onpointermove = window.onpointerup = window.onpointercancel = null;
            brush.remove();
            const isDrag = event.type === "pointerup" && Math.abs(event.clientX - down.clientX) > 5;
            if (isDrag) show(...range(event));
            else showReplicas(Math.max(0, timeAt(down)));
          };
        };
        window.onresize = drawChart;

        function explain({ kind, message }) {
          const heading = kind === "crash" ? "Crash"
            : `${kind[0].toUpperCase()}${kind.slice(1)} violation`;
          Object.assign($("#verdict"), { textContent: heading, className: "broken" });
          $("#violation").hidden = false;
          $("#violation h2").textContent = `${heading} at ${seconds(brokenAt)}`;
          const [reason, placed] = message.split(/ After \[|\] the revision is /);
          if (!culprit || placed === undefined) return $("#violation p").append(message);
          const before = [...placed.matchAll(/(?:^|; )(\d+):/g)].map(match => operations[match[1]]);
          $("#violation p").append(`${reason}\nThe longest valid order ends with `,
            ...before.flatMap(op => [link(op), " "]),
            `at revision ${message.match(/the revision is (\d+)/)[1]}. Operation `, link(culprit),
            ` (${requestText(culprit.request)}) answered “${answerText(culprit)}”,`
              + " and has no place in it.",
            element("details", {}, element("summary", {}, "The checker's message"), message));
        }

        document.title = $("h1").textContent =
          `${run.processes ? "Simulation" : "raft-fuzz"}, seed ${run.seed}`;
        $("#command").textContent = run.command;
        $("#settings").textContent = run.settings;
        $("#verdict").textContent = run.undecided ? "No violation; history undecided" : "Passed";
        if (run.command.includes("--plant-bug")) $("#verdict").textContent = "Bug not found";
        const terms = lanes.flat().filter(state => state.name === "leader").map(led => led.term);
        $("#totals").textContent = [
          count(faults.length + clientFaults.length, "fault"),
          count(new Set(terms).size, "election"),
          count(operations.length, "operation"), count(run.steps, "step"),
          `${seconds(run.end, 1)} simulated`].join(" · ");
        const present = new Set([...lanes.flat().map(state => state.name),
          ...operations.map(kindOf), cuts.length && "partition"]);
        $("#legend").append(...["leader", "follower", "pre-candidate", "candidate", "learner",
          "joining", "paused", "down", "partition", "write", "read", "refused", "unknown"]
          .filter(kind => present.has(kind)).map(kind => element("span", {},
            element("i", { className: kind }), kind.replace("unknown", "outcome unknown"))),
          ...(run.path ? ["● step", "→ message", "× not delivered"] : ["▼ fault"])
            .map(text => element("span", {}, text)));

        const healed = phases.find(phase => phase.name === "healed")?.time ?? run.end;
        const views = [["Faults", 0, healed * 1.1], ["Whole run", 0, run.end]];
        if (run.violation) {
          explain(run.violation);
          // Progress is missed long after it has stopped.
          const stop = run.violation.kind === "liveness" && phases.at(-1).time;
          views.unshift(stop ? ["Violation", stop - 3e6, stop + 9e6]
            : ["Violation", lostWrite ? lostWrite.time - 5e5 : brokenAt - 2e6, brokenAt + 5e5]);
        }
        if (run.processes) {
          // The cause of an application's failure is often long before it.
          views.unshift(...views.splice(views.findIndex(([name]) => name === "Whole run"), 1));
          [$("#drawn").hidden, $("#keys").hidden] = [true, false];
          $("#keys table").append(row("th", ["key", "value", "created", "written"]),
            ...run.keys.map(kv =>
              row("td", [kv.key, kv.value.slice(0, 200), kv.createRevision, kv.modRevision])));
        }
        if (run.path) {
          document.title = $("h1").textContent = "raft-fuzz, exhaustive search";
          $("#totals").textContent =
            `${count(run.states, "state")} · a path of ${count(run.steps, "step")}`;
          if (run.undecided) $("#verdict").textContent = "No violation; not finished";
          $("header").after(element("p", {}, run.coverage.join("\n")));
          $("#drawn h2").textContent = "Bounds";
          chart.ariaLabel = "Members and their messages, step by step";
          $("#operations").hidden = true;
          $(".columns").style.display = "block";
          views.splice(0, views.length, ["Whole path", 0, run.end]);
        }
        $("#views").append(
          ...views.map(([name, from, to]) => button(name, () => show(from, to, name))));
        const moves =
          [["Zoom in", .25, .75], ["Zoom out", -.5, 1.5], ["Earlier", -.5, .5], ["Later", .5, 1.5]];
        $("#moves").append(...moves.map(([name, ...ends]) => button(name,
          () => show(...ends.map(share => view.time + share * (view.end - view.time))))));
        $("#views button").click();
        const shown = culprit ?? lostWrite;
        if (shown) choose(shown, operationText(shown));
        """#
}
