// The elements that several views share.

const number = (value) => isPresent(value) ? value.toLocaleString("en", {maximumFractionDigits: 1}) : "";
const count = (value, noun) => `${number(value)} ${noun}${value === 1 ? "" : "s"}`;
const shortName = (type) => type.split(".").at(-1);
const placeOf = (event) => `${event.partition}:${event.position}`;
const isStep = (event) => event.type === "daybook.v1.ProcessAdvanced";
const href = (view, parameters) => withQuery(`#/${view}`, parameters);

const link = (text, view, parameters, isCurrent) =>
  h("a", {href: href(view, parameters), "aria-current": isCurrent && "true"}, text);
const streamLink = (name, at) => link(at ? `${name} #${at}` : name, "stream", {name, at});
const card = (title, ...content) => h("section.card", title && h("h2", title), content);
const summary = (tone, ...content) => h(`p.summary.${tone}`, content);
const chip = (text, tone = "") => h(`span.chip.${tone}`, text);
const empty = (...content) => h("p.empty", content);
const note = (...content) => h("p.muted", content);
const time = (text) => text && h("time", {datetime: text, title: text}, text.slice(0, 23).replace("T", " "));
const json = (value) => h("pre", {tabindex: 0}, JSON.stringify(value, null, 2));
const failure = (error) => h("p.summary.bad", {role: "alert"}, error.message);
const partial = (response) => response.is_partial && summary("warn", "Partitions on other instances are not shown. ",
  has("cluster") && link("See their leaders.", "cluster"));

function table(headings, rows, ifEmpty) {
  if (rows.length === 0) return ifEmpty && empty(ifEmpty);
  return h("div.scroll", h("table", h("thead", h("tr", headings.map((text) => h("th", {scope: "col"}, text)))),
                           h("tbody", rows.map((cells) => h("tr", cells.map((cell) => h("td", [cell])))))));
}

function facts(values) {
  const rows = Object.entries(values).filter(([, value]) => isPresent(value));
  return h("dl", rows.map(([name, value]) => [h("dt", name), h("dd", [value])]));
}

// Submitting it opens the view with these parameters and the fields, which are [name, label, placeholder].
function form(view, parameters, fields, label) {
  const input = ([name, text, placeholder]) =>
    h("label", text, h("input", {name, placeholder, value: parameters[name]}));
  return h("form.row", {"data-view": href(view, parameters)}, fields.map(input), h("button.primary", label));
}

// A button that asks the question, and then sends the request.
function action(label, target, question, method = "POST") {
  if (service.directory) return null;
  return h("button", {type: "button", "data-target": target, "data-method": method, "data-question": question}, label);
}

function typeOf(event) {
  if (isStep(event)) return "Process step";
  return (event.read_as?.length ? event.read_as : [event]).map((part) => shortName(part.type)).join(", ");
}

function describeStep(step) {
  const each = (list, describe) => (list ?? []).map(describe);
  return [
    step.reached && `reached the deadline ${step.reached.name}`,
    step.call_answered && "got a call's result",
    step.answered && "got a command's outcome",
    each(step.commands, (command) => `sends ${shortName(command.type)} to ${command.stream}`),
    each(step.refused, (command) => `${shortName(command.type)} to ${command.stream} was rejected: ${command.reason}`),
    each(step.calls, (made) => `calls ${made.to}`),
    each(step.deadlines, (deadline) => `sets the deadline ${deadline.name}`),
    step.error, step.ignored && "ignored the event", step.ended && "ends",
  ].flat().filter(isPresent).join("; ") || "handled the event";
}

function preview(event) {
  const payload = event.read_as?.[0]?.event ?? event.event;
  if (!payload) return h("span.preview", count(event.bytes, "byte"),
                         payload === null ? " of an unknown schema" : ", too large to show");
  return isStep(event) ? h("span.preview", describeStep(payload)) :
    h("code.preview", JSON.stringify(payload).slice(0, 200));
}

function payloadOf(event) {
  if (event.event === undefined) return note(`The payload has ${count(event.bytes, "byte")}. Use daybook events.`);
  return [
    event.read_as?.map((part) => [note(`Read as ${part.type}`), json(part.event)]),
    event.read_as && note(event.read_as.length ? "As stored" : "An upcaster drops this event."),
    event.not_upcast && note(`As stored: ${event.not_upcast}`),
    event.event ? json(event.event) : note("The stored payload's schema is not known here."),
  ];
}
