// The views Streams (search and live tail) and Stream (timeline and states).

const REPLAYED_AT_ONCE = 10_000;

// Completes a date or a time without seconds or zone. `to` includes all of the day, minute or second that it names.
function fullTime(text = "", defaults) {
  const padded = text.trim().replace(/(UTC|GMT)$/i, "Z").replaceAll("/", "-").replace(/(?<![\d.])\d(?!\d)/g, "0$&");
  const parts = padded.match(/^(\d{4}-\d\d-\d\d)(?:[T ]+(\d\d:\d\d(?::\d\d(?:\.\d+)?)?))? ?(Z|[+-]\d\d:\d\d)?$/i);
  if (!parts) return text;
  const [, day, clock = "", zone = "Z"] = parts;
  return `${day}T${clock}${defaults.slice(clock.length)}${zone.toUpperCase()}`;
}

const timeRange = ({from, to}) => ({from: fullTime(from, "00:00:00.000000"), to: fullTime(to, "23:59:59.999999")});

// A tail reads only the new events. If more arrive than one response covers, it drops the older ones.
async function search({key, type, from, to, cursor}, memory) {
  const query = {key, type, cursor, ...timeRange({from, to})};
  const {found: before} = memory;
  memory.found = null;
  const found = await get("console/events", {...query, after: before?.newest});
  if (before && !found.next) found.events = [...found.events, ...before.events].slice(0, 50);
  return memory.found = found;
}

function searchResults(found, parameters) {
  const rows = found.events.map((event) => [
    time(event.recorded_at), streamLink(event.stream, event.revision),
    link(typeOf(event), "causes", {event: placeOf(event)}), preview(event),
  ]);
  const more = found.next && !parameters.tail;
  const searched = `Searched ${count(found.scanned, "event")}`;
  return [
    partial(found),
    found.streams.length > 0 && card("Streams with this key",
      table(["Stream", "Events"], found.streams.map((one) => [streamLink(one.stream), number(one.revision)]))),
    card(parameters.tail ? "Live tail" : "Events, newest first",
      table(["Time", "Stream", "Event", "Data"], rows,
            more ? "No match in this range." : parameters.tail ? "No match so far." :
              `No ${parameters.cursor ? "older " : ""}events match.`),
      more && note(`${searched}, back to `, time(found.reached), ". ",
                   link("Continue with older events", "streams", {...parameters, cursor: found.next}))),
  ];
}

async function streamsView(parameters, memory) {
  const {cursor, tail, ...filter} = parameters;
  const fields = [["key", "Key or id", "account/7"], ["type", "Event type", "Opened"], ...timeFields];
  return [
    card("", form("streams", {...filter, tail}, fields, "Search"),
      !service.directory && h("p", link(tail ? "Stop the live tail" : "Start a live tail", "streams",
                                        {...filter, to: null, tail: !tail && 1}))),
    await search(parameters, memory).then((found) => searchResults(found, parameters), failure),
  ];
}

// Maps the path of each scalar and of each empty object to its JSON.
function leaves(value, path = "", found = new Map()) {
  if (value === null || typeof value !== "object" || (path && JSON.stringify(value) === "{}")) {
    return found.set(path, JSON.stringify(value));
  }
  for (const [name, inner] of Object.entries(value)) {
    leaves(inner, /^[a-z_]\w*$/i.test(name) ? `${path}${path && "."}${name}` : `${path}[${name}]`, found);
  }
  return found;
}

function difference(before, after) {
  const [old, now] = [leaves(before), leaves(after)];
  const paths = [...new Set([...now.keys(), ...old.keys()])];
  const changed = paths.filter((path) => (old.get(path) ?? "null") !== (now.get(path) ?? "null"));
  const rows = changed.slice(0, 200).map((path) => [h("code", path), h("del", old.get(path)), h("ins", now.get(path))]);
  return [table(["Field", "Before", "After"], rows, "The state did not change."),
          changed.length > rows.length && note(`${count(changed.length - rows.length, "more field")} changed.`)];
}

async function stateAt(stream, at) {
  if (at === 0) return {};
  const {state} = await get("state", {stream, at});
  const {decoded_state: decoded, ...rest} = state;
  return decoded ? {...rest, state: decoded} : state;
}

async function stateCards({stream, revision}, parameters) {
  if (!has("state")) {
    const quoted = (text) => `'${text.replaceAll("'", "'\\''")}'`;
    return card("State", note("Only the service's own code can compute a state. Stop this console, and run:"),
      h("pre", `PROGRAM --data_dir=${quoted(service.directory)} --show_state=${quoted(stream)} ` +
               `--show_state_at=${revision}`));
  }
  if (revision > REPLAYED_AT_ONCE && !parameters.replay) {
    const replay = link(`Replay ${count(revision, "event")}`, "stream", {...parameters, at: revision, replay: 1});
    return [card(`State at revision ${revision}`, note(replay, " to see it and its changes. This can take a while.")),
            card("Latest state", await get("console/state", {stream}).then(({state}) => json(state), failure))];
  }
  const [before, after] = await Promise.all([stateAt(stream, revision - 1), stateAt(stream, revision)]);
  return [card(`Changes in revision ${revision}`, difference(before, after)),
          card(`State at revision ${revision}`, json(after))];
}

// A key may end in a space, so the name is trimmed only if no stream has it as it is.
async function streamName(text = "") {
  const isExact = text !== text.trim() &&
    await get("console/events", {stream: text}).then(({events}) => events.length > 0, () => false);
  return isExact ? text : text.trim() || "-";
}

// `text` is a revision or a time. 0 stands for the latest revision.
async function revisionOf(stream, text = "") {
  if (!/^\s*\d{4}[-/]/.test(text)) {
    const revision = Number(text.replace(/[,\s#]/g, ""));
    if (Number.isSafeInteger(revision) && revision >= 0) return revision;
    throw new Error("Enter a revision, as in 3, or a time, as in 2026-03-01 12:00.");
  }
  const at = fullTime(text, "00:00:00.000000");
  if (has("state")) return (await get("state", {stream, at})).revision;
  const {events} = await get("console/events", {stream, to: at});
  if (events.length === 0) throw new Error(`${stream} had no events at that time. Enter a later one.`);
  return events[0].revision;
}

async function streamView(parameters) {
  const name = await streamName(parameters.name);
  const at = await revisionOf(name, parameters.at);
  const found = await get("console/events", {stream: name, cursor: Math.ceil(at / 50) * 50});
  const {events, next} = found;
  if (events.length === 0) {
    const where = found.is_partial ? " in this instance's partitions" : "";
    return [partial(found), empty(`${name} has no events${where}. `, link("Search", "streams", {key: name}))];
  }
  const newest = events[0].revision;
  const chosen = at ? events.find((event) => event.revision === at) : events[0];
  const rows = events.map((event) => [
    event.revision,
    link(isStep(event) ? stepLines(event) : typeOf(event), "stream", {name, at: event.revision}, event === chosen),
    time(event.recorded_at),
  ]);
  const [, category, key] = name.match(/(.*?)\/(.*)/s);
  return h("div.columns",
    card(name, form("stream", {name, at: parameters.at}, [["at", "Revision or time", "latest"]], "Show"),
      h("div.row", link("Latest", "stream", {name}),
        at > 0 && newest % 50 === 0 && link("Newer", "stream", {name, at: newest + 1}),
        next && link("Older", "stream", {name, at: next}),
        !service.directory && link("Live tail", "streams", {key: name, tail: 1}),
        isStep(events[0]) && link("Process", "processes", {name: category, key})),
      table(["Revision", "Event", "Time"], rows)),
    !chosen ? empty(`The stream has only ${count(newest, "event")}.`) : h("div.stack",
      card(chosen.type, chosen.event?.resolution && note(`Marked by ${callerOf(chosen)}.`), payloadOf(chosen),
           h("p", link("Causes and effects", "causes", {event: placeOf(chosen)}))),
      await stateCards(chosen, parameters).catch(failure)));
}
