// The view Map. Each aggregate has a row, and the last column has the readers of their events.

// Each is [heading, x, width].
const COLUMNS = [["Commands", 2, 250], ["Aggregates", 292, 190], ["Events", 552, 270],
                 ["Read models and processes", 922, 220]];
const boxHeight = (lines) => 16 + 22 * Math.max(lines, 1);
const leftOf = (column) => COLUMNS[column][1];
const rightOf = (column) => COLUMNS[column][1] + COLUMNS[column][2];

// Each line is {text, hint, target}.
function box(column, middle, tone, lines) {
  const [, x, width] = COLUMNS[column];
  const height = boxHeight(lines.length);
  const fit = Math.floor((width - 20) / 7.4);
  return h(`g.${tone}`, h("rect", {x, y: middle - height / 2, width, height, rx: 9}), lines.map((line, index) => {
    const text = h("text", {x: x + 12, y: middle - height / 2 + 23 + 22 * index}, h("title", line.hint ?? line.text),
                   line.text.length > fit ? `${line.text.slice(0, fit - 1)}\u2026` : line.text);
    return line.target ? h("svg-a", {href: line.target}, text) : text;
  }));
}

const arrow = (tone, d) => h(`path.${tone}`, {d, "marker-end": "url(#arrow)"});

function edge(column, from, to, tone = "") {
  const [start, end] = [rightOf(column), leftOf(column + 1) - 2];
  return arrow(tone, `M${start},${from}C${(start + end) / 2},${from} ${(start + end) / 2},${to} ${end - 8},${to}h8`);
}

function aggregateRow({name, commands, events, y}) {
  const search = (parameters) => has("console/events") && href("streams", {key: `${name}/`, ...parameters});
  const command = ([type, route]) => ({text: shortName(type), hint: `${type}\n${route}`});
  return [
    commands && [box(0, y, "accent", Object.entries(commands).map(command)), edge(0, y, y)],
    box(1, y, "warn", [{text: name, target: search()}]), edge(1, y, y),
    box(2, y, "event", events.map((type) => ({text: shortName(type), hint: type, target: search({type})}))),
  ];
}

// Sets `y` of everything, and returns the height.
function layOut(aggregates, readers) {
  let bottom = 30;
  for (const one of aggregates) {
    const height = boxHeight(Math.max(one.events.length, Object.keys(one.commands ?? {}).length));
    one.y = bottom + height / 2;
    bottom += height + 24;
  }
  for (const reader of readers) {
    reader.sources = aggregates.filter((one) => reader.reads.includes(one.name));
    reader.y = reader.sources.reduce((sum, one) => sum + one.y / reader.sources.length, 0);
  }
  readers.sort((a, b) => a.y - b.y || a.process.localeCompare(b.process));
  const wanted = readers.map((reader) => reader.y - 25 * (readers.filter((one) => one.y === reader.y).length - 1));
  readers.forEach((reader, index) => reader.y = Math.max(wanted[index], (readers[index - 1]?.y ?? 0) + 50));
  return Math.max(bottom, (readers.at(-1)?.y ?? 0) + 40);
}

async function mapView() {
  const {aggregates, readers = [], senders = []} = await get("console/map");
  if (aggregates.length === 0) return empty("No aggregates are known here.");
  const bottom = layOut(aggregates, readers);
  const processes = readers.filter((reader) => reader.process).reverse();
  const readerBox = ({name, process, sources, y}) => [
    box(3, y, process ? "process" : "good", [{
      text: process || name, target: process ? href("processes", {name: process}) : href("models"),
    }]),
    sources.map((source) => edge(2, source.y, y, process ? "process" : "good")),
  ];
  const sends = ({process, aggregate}) => {
    const lane = processes.findIndex((one) => one.process === process);
    const target = aggregates.find((one) => one.name === aggregate);
    const offset = 14 + 42 * lane / processes.length;
    return target && arrow("process.sends", `M${rightOf(3)},${processes[lane].y}h${offset}V${bottom + offset - 14}` +
                                            `H${leftOf(2) - offset}V${target.y + 12}H${rightOf(1) + 2}`);
  };
  return card("",
    h("div.scroll", h("svg.map", {viewBox: `0 0 1200 ${bottom + 44}`, role: "group", "aria-label": "Map"},
      h("marker", {id: "arrow", viewBox: "0 0 10 10", refX: 8, refY: 5, markerWidth: 6, markerHeight: 6,
                   orient: "auto"},
        h("path", {d: "M2,1L8,5L2,9"})),
      COLUMNS.map(([heading, x]) => h("text", {x, y: 14}, heading)),
      aggregates.map(aggregateRow), readers.map(readerBox), senders.map(sends))),
    service.directory ? note("Only the running service knows its commands, and what reads its events.") :
      h("div.row", chip("read model", "good"), chip("process", "process"),
        note("A dashed line shows where a process has recently sent commands.")));
}
