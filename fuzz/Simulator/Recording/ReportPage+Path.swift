extension ReportPage {
    /// The part of the script that draws a search's path as a sequence diagram.
    static let pathChart: String = #"""
        // The client has the lane above member 1.
        const laneOf = member => 96 + 84 * member;

        function drawArrow(item, kind, text, x1, y1, x2, y2) {
          const node = group(item, kind, text);
          const degrees = Math.atan2(y2 - y1, x2 - x1) * 180 / Math.PI;
          shape(node, "line", { x1, y1, x2, y2 });
          shape(node, "path", {
            d: kind === "undelivered" ? "M-3 -3l6 6m0 -6l-6 6" : "M-4 0l-9 -4v8z",
            transform: `translate(${x2} ${y2}) rotate(${degrees})` });
          return node;
        }

        function drawMember(lane, i) {
          const y = laneOf(i + 1);
          shape(chart, "text", { x: 0, y: y - 6 }, `member ${i + 1}`);
          for (const state of lane.filter(inView)) {
            const text = stateText(state);
            bar(state, state.name, y - 24, 24, `Member ${i + 1}: ${text}, ${during(state)}`,
              [text, `term ${state.term}`, `${state.term}`]);
          }
          const changes = run.stalls.flatMap((all, step) =>
            all[i] === run.stalls[step - 1]?.[i] ? [] : [{ time: step * 1e6, isStalled: all[i] }]);
          for (const span of spans(changes).filter(span => span.isStalled && inView(span))) {
            bar(span, "stalled", y - 41, 16, `Member ${i + 1}: disk stalled, ${during(span)}`,
              ["disk stalled"]);
          }
        }

        function drawMessage(message) {
          const { from, to, time, end } = message, [x1, y1] = [x(time), laneOf(from)];
          const text = `Member ${from} to member ${to}: ${message.text}`;
          if (end) return drawArrow(message, "message", text, x1, y1, x(end), laneOf(to));
          drawArrow(message, "undelivered", `${text} (not delivered)`,
            x1, y1, x1 + 4 + 14 / Math.abs(to - from), y1 + (to > from ? 30 : -34));
        }

        function drawStep(mark, i) {
          const time = (i + 1) * 1e6, [at, y] = [x(time), laneOf(mark.member)];
          if (!inView({ time })) return;
          const text = `Step ${i + 1}: ${run.path[i]}`, client = laneOf(0);
          const label = (node, words, x, y, anchor) =>
            shape(node, "text", { x, y, class: "label", "text-anchor": anchor }, words);
          if (["write", "read"].includes(mark.name)) {
            drawArrow(mark, "request", text, at - 16, client, at, y);
          }
          if (mark.acknowledged.length) {
            label(drawArrow(mark, "request", text, at, y, at + 16, client),
              `${mark.acknowledged.join(" ")} acknowledged`, at + 16, client - 6, "middle");
          }
          const isCrash = mark.name === "crash";
          const node = group(mark, isCrash ? "crash" : "step", text);
          shape(node, "path", { transform: `translate(${at} ${y})`,
            d: isCrash ? "M6 -30l-14 20h7l-4 15l14 -21h-7z"
              : "M-4 0a4 4 0 1 0 8 0a4 4 0 1 0 -8 0" });
          // Neighbours take turns in two rows, and crowded steps have no label until zoomed in.
          const room = 1e6 * (width - left) / (view.end - view.time);
          const isLow = room < 85 && i % 2
            && [i - 1, i + 1].some(n => run.marks[n]?.member === mark.member);
          if (room < 40) return;
          label(node, isCrash ? "power cut" : mark.name, at, y + (isLow ? 36 : 23), "middle");
        }

        function drawPath() {
          const bottom = laneOf(lanes.length) + 40, client = laneOf(0);
          beginChart(bottom);
          drawMembership(44);
          shape(chart, "text", { x: 0, y: client + 4 }, "client");
          shape(chart, "line", { x1: left, x2: width, y1: client, y2: client });
          lanes.forEach(drawMember);
          drawViolation(bottom);
          run.messages.filter(inView).forEach(drawMessage);
          run.marks.forEach(drawStep);
        }
        """#
}
