// The view Causes.

const callerOf = (event) => event.actor || "an unidentified caller";

const delay = (first, event) => `+${duration(Date.parse(event.recorded_at) - Date.parse(first.recorded_at))}`;

// `events` is in time order.
function causeTree(nodes, events, chosen) {
  const short = (text) => text.replace(/([0-9a-f]{8})-[0-9a-f-]{27}/g, "$1\u2026");
  const node = (event) => h(`div.node.${isStep(event) ? "process" : "event"}`,
    h("div.row", link(h("b", typeOf(event)), "causes", {event: placeOf(event)}, event === chosen),
      link(`${short(event.stream)} #${event.revision}`, "stream", {name: event.stream, at: event.revision}),
      event.part_of ? h("span.muted", "part of the same command") :
        h("time.muted", {datetime: event.recorded_at, title: event.recorded_at}, delay(events[0], event))),
    isStep(event) ? stepLines(event, short) : preview(event));
  const children = (event) => events.filter((other) => other.parent === placeOf(event) && other !== event);
  // The steps of one process stay on one level, because retries would nest without end.
  const nextSteps = (event) => children(event).filter((other) => isStep(event) && other.stream === event.stream);
  const withNextSteps = (event) => [event, ...nextSteps(event).flatMap(withNextSteps)];
  const level = new Set(nodes.flatMap(withNextSteps));
  const item = (event) =>
    h("li", node(event), causeTree(children(event).filter((other) => !level.has(other)), events, chosen));
  return level.size > 0 && h("ul.tree", events.filter((event) => level.has(event)).map(item));
}

function missingCause(event) {
  const id = event.causation_id || event.correlation_id;
  return note("Its cause is further back, or in another service. ",
              id ? link("Search for it", "streams", {key: id, to: event.recorded_at}) : streamLink(event.stream));
}

function commandCard(event, events) {
  const sent = events.filter(isStep).flatMap((step) => step.event?.commands ?? []);
  const bytes = event.command_id.match(/[0-9a-f]{2}/g).map((pair) => parseInt(pair, 16));
  const command = sent.find((one) => one.id === btoa(String.fromCharCode(...bytes)));
  return card("Command", facts({
    "Id": event.command_id, "Type": command?.type, "Caller": callerOf(event), "Executed": time(event.recorded_at),
    "Part of command": event.part_of,
    "Correlation id": event.correlation_id, "Causation id": event.causation_id, "Trace": event.traceparent,
    "Source commit": time(event.source_time), "Source change": event.source_change,
  }));
}

async function causesView(parameters) {
  if (!parameters.event) {
    return card("", note("Choose an event under ", link("Streams", "streams"), ", or enter its place in the log."),
                form("causes", {}, [["event", "Partition and position", "0:12"]], "Show"));
  }
  const event = parameters.event.includes(":") ? parameters.event : `0:${parameters.event}`;
  const found = await get("console/causes", {...parameters, event});
  const [chosen] = found.events;
  const events = found.events.sort((a, b) => a.recorded_at.localeCompare(b.recorded_at) || a.position - b.position);
  const roots = events.filter((one) => !one.parent);
  const trees = [...new Set(roots.map((root) => root.command_id))].map((id, index) => {
    const same = roots.filter((root) => root.command_id === id);
    return card(index === 0 ? "Causes and effects" : "Another input of the same process",
      note(`A command from ${callerOf(same[0])} at `, time(same[0].recorded_at)),
      same[0].has_cause && missingCause(same[0]), h("div.scroll", causeTree(same, events, chosen)));
  });
  const further = {event, cursor: found.next, known: events.map(placeOf).join(",")};
  const end = found.is_truncated ? note(`The tree ends at ${events.length} events. Open their streams for more.`) :
    found.next && note("Later events may have further effects. ", link("Continue the search", "causes", further));
  return [partial(found), h("div.columns", h("div.stack", trees, end), h("div.stack", commandCard(chosen, events),
    card(chosen.type, facts({"Id": chosen.event_id, "Place": placeOf(chosen)}), payloadOf(chosen))))];
}
