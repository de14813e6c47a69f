// Samples /metrics, and draws the last minutes. The history is in this tab only.

const CHART_MS = 120_000;
const samples = [];

// Returns a function from a metric's name to its series: their labels, and `value`.
async function readMetrics() {
  const byName = new Map();
  for (const [, name, labels, value] of (await request("metrics")).text.matchAll(/^(\w+)(\{.*\})? (\S+)$/gm)) {
    const pairs = [...(labels ?? "").matchAll(/(\w+)="((?:[^"\\]|\\.)*)"/g)];
    const series = Object.fromEntries(pairs.map(([, label, text]) => [label, text.replace(/\\(["\\])/g, "$1")]));
    if (!byName.has(name)) byName.set(name, []);
    byName.get(name).push({...series, value: Number(value)});
  }
  return (name) => byName.get(name) ?? [];
}

const total = (series) => series.reduce((sum, one) => sum + one.value, 0);
const highest = (series) => Math.max(0, ...series.map((one) => one.value));

// Subscriptions are left out, because they wait on purpose.
function latencyBuckets(metric) {
  const buckets = new Map();
  for (const one of [...metric("http_request_seconds_bucket"), ...metric("grpc_server_handling_seconds_bucket")]) {
    if (one.route === "/events" || /^(daybook\.v1\.Events$|grpc\.)/.test(one.grpc_service)) continue;
    const bound = one.le === "+Inf" ? Infinity : one.le * 1000;
    buckets.set(bound, (buckets.get(bound) ?? 0) + one.value);
  }
  return buckets;
}

// Interpolates within the bucket, as Prometheus does.
function quantile(share, buckets, before) {
  const added = (bound) => (buckets.get(bound) ?? 0) - (before.get(bound) ?? 0);
  const rank = share * added(Infinity);
  const bounds = [0, ...buckets.keys()].sort((a, b) => a - b);
  if (!(rank > 0)) return null;
  const index = bounds.findIndex((bound) => added(bound) >= rank);
  const [low, high] = [bounds[index - 1], bounds[index]];
  return high === Infinity ? low : low + (high - low) * (rank - added(low)) / (added(high) - added(low));
}

function addSample(metric) {
  const last = samples.at(-1);
  const sample = {
    at: performance.now(),
    started: total(metric("process_start_time_seconds")),
    commands: total(metric("commands")),
    errors: total(metric("commands").filter((one) => ["rejected", "failed"].includes(one.result))),
    buckets: latencyBuckets(metric),
    modelLag: highest(metric("projection_lag_events").filter((one) => !one.projection.startsWith("todo."))),
    subscriberLag: highest(metric("subscriber_lag_events")),
  };
  if (last?.started === sample.started && sample.commands >= last.commands) {
    sample.rate = (sample.commands - last.commands) * 1000 / (sample.at - last.at);
    sample.errorRate = (sample.errors - last.errors) * 1000 / (sample.at - last.at);
    sample.p50 = quantile(0.5, sample.buckets, last.buckets);
    sample.p99 = quantile(0.99, sample.buckets, last.buckets);
  }
  samples.push(sample);
  while (samples[0].at < sample.at - CHART_MS) samples.shift();
}

// Each line is [field, label, tone].
function chart(title, lines) {
  const now = samples.at(-1);
  const peak = Math.max(1, ...lines.flatMap(([field]) => samples.map((sample) => sample[field] ?? 0)));
  const top = [1, 2, 5, 10].map((step) => step * 10 ** Math.floor(Math.log10(peak))).find((value) => value >= peak);
  const span = Math.max(30_000, now.at - samples[0].at);
  const y = (value) => 130 - 120 * value / top;
  const path = (field) => samples.map((sample, index) => {
    if (!isPresent(sample[field])) return "";
    const point = `${355 - 310 * (now.at - sample.at) / span},${y(sample[field])}`;
    const isJoined = isPresent(samples[index - 1]?.[field]) && sample.at - samples[index - 1].at < 5000;
    return isJoined ? `L${point}` : `M${point}h2`;
  }).join("");
  const axis = (value) => [
    h("line", {x1: 45, x2: 357, y1: y(value), y2: y(value)}),
    h("text", {x: 38, y: y(value) + 4, "text-anchor": "end"}, value.toLocaleString("en", {notation: "compact"})),
  ];
  return card(title, h("div.row",
                       lines.map(([field, label, tone]) => chip(`${label} ${number(now[field]) || "\u2013"}`, tone))),
    h("svg", {viewBox: "0 0 360 152", role: "img", "aria-label": title}, [0, top / 2, top].map(axis),
      h("text", {x: 45, y: 148}, `${Math.round(span / 1000)} s ago`),
      h("text", {x: 357, y: 148, "text-anchor": "end"}, "now"),
      lines.map(([field, , tone]) => h(`path.${tone}`, {d: path(field)}))));
}
