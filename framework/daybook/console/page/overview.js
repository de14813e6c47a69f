// The views Overview, Cluster and Status.

// Each is [metric, noun, predicate, next step, view], the most urgent first.
const ALERTS = [
  ["projection_stopped", "read model", "stopped", "See the cause.", "models"],
  ["process_sagas_stuck", "saga", "stuck", "Fix the cause, and retry.", "processes"],
  ["projection_parked_events", "event", "parked", "Repair the read model.", "models"],
  ["dead_letters", "dead letter", "waiting", "Resend or discard.", "dead-letters"],
  ["process_held", "process step", "being retried", "See the cause.", "processes"],
  ["erasures_blocked", "erasure", "blocked", "See the cause.", "erasures"],
  ["erasures_recreated", "erased stream", "in use again", "Repeat the erasure.", "erasures"],
  ["erasure_failing", "erasure sweep", "failing", "See the cause.", "erasures"],
  ["listener_problem", "listener", "failing", "See the cause.", "subscribers"],
];
const BACKUP_LAG_WARNING_SECONDS = 60;  // as in /readyz and the alert WritesUnprotected

async function readChecks() {
  const lines = (await request("readyz?verbose")).text.matchAll(/^\[(.)\](.+?)(?: ok$|: (.*))/gm);
  const tones = {"+": "good", "-": "bad", "!": "warn"};
  const all = [...lines].map(([, sign, name, text]) => ({name, text, tone: tones[sign]}));
  return all.filter((one) => one.tone !== "good" || !all.some((other) => other !== one && other.name === one.name));
}

const advice = ({name, text}) =>
  `${name}: ${text}${text.includes("BROKERS_AWAY") ? ". Check the brokers and --kafka_brokers." : ""}`;
const lostInstances = (cluster) => Object.entries(cluster?.lost ?? {}).map(([address, at]) =>
  summary("warn", h("b", `The instance at ${address} stopped responding`), " at ", time(at),
          ". Restart it, unless you have removed or replaced it."));

// The metrics have neither the names of calls, nor the calls that a process retries with its own deadlines, nor the work
// of other instances. The result's `metric` has the cluster's counts in place of this instance's.
async function readProcesses(own) {
  const signs = ["process_calls_failed_total", "process_calls_failing", "process_calls_unhandled"];
  const isNeeded = has("cluster") || signs.some((name) => total(own(name)) > 0);
  const {calls = [], counts = {}, has_all_leaders: isWhole} = isNeeded && await getIfServed("console/calls") || {};
  const metric = (name) =>
    counts[name] ? Object.entries(counts[name]).map(([process, value]) => ({process, value})) : own(name);
  return {calls, metric, isWhole};
}

function describeCall({call: name, failing, has_handler: hasHandler}) {
  if (!hasHandler) return `The call "${name}" has no handler. `;
  return `${count(failing, "call")} to "${name}" ${failing === 1 ? "is" : "are"} failing. `;
}

function processProblems({metric, calls}) {
  const stuck = metric("process_sagas_stuck").filter((one) => one.value > 0);
  const row = (name, problem, step) => [link(name, "processes", {name}), problem, step];
  const rows = [
    ...stuck.map(({process, value}) => row(process, `${count(value, "instance")} ${value === 1 ? "is" : "are"} stuck.`,
                                           "Fix the cause and retry, or mark the step as done or failed.")),
    ...calls.map((one) => row(one.process, describeCall(one), one.has_handler ?
      "Check the partner. The calls are retried." : "Register this name with JsonCalls or AnswerCalls.")),
  ];
  return rows.length > 0 && card("Processes that need attention", table(["Process manager", "Problem", "Remedy"], rows));
}

function health(checks, cluster, {metric, calls, isWhole}) {
  const failed = checks.find((check) => check.tone === "bad");
  if (failed) return summary("bad", h("b", "The service is not ready. "), advice(failed));
  if (cluster && !cluster.well) return summary("bad", cluster.summary);
  if (total(metric("data_dir_free_bytes")) < total(metric("data_dir_disk_bytes")) / 10) {
    return summary("warn", h("b", "The disk is over 90% full. "), "Enlarge it.");
  }
  for (const [name, noun, predicate, step, view] of ALERTS) {
    if (name === "process_held" && calls.length > 0) {  // their names say more
      return summary("warn", h("b", calls.slice(0, 3).map(describeCall)),
                     link("See the cause.", view, {name: calls[0].process}));
    }
    const value = total(metric(name));
    const sentence = `${count(value, noun)} ${value === 1 ? "is" : "are"} ${predicate}. `;
    if (value > 0) return summary("warn", h("b", sentence), link(step, view));
  }
  const noted = checks.find((check) => check.tone === "warn");
  if (noted) return summary("warn", h("b", "The service is ready, with a warning. "), advice(noted));
  if (!isWhole && cluster?.partitions.some((one) => !one.here)) {
    return summary("good", h("b", "This instance is healthy. "), "The other leaders report their own failing calls.");
  }
  return summary("good", h("b", "The service is healthy. "),
                 lostInstances(cluster).length === 0 && "There is nothing to do.");
}

function checksTable(checks) {
  const words = {good: "passes", bad: "fails", warn: "warning"};
  const rows = checks.map(({name, tone, text}) => [name, chip(words[tone], tone), text]);
  return table(["Check", "Result", "Detail"], rows);
}

const leaderOf = (partition) => [partition.owner || chip("none", "bad"), partition.here && " (here)"];

function partitionsTable(metric, cluster) {
  const stopped = metric("partition_stopped").filter((one) => one.value > 0).map((one) => one.partition);
  const events = (one) => one.copy === "none" ? "unknown" : number(one.position);
  const rows = cluster?.partitions.map((one) => [one.partition, leaderOf(one), events(one), one.state]) ??
    metric("store_durable_position").sort((a, b) => a.partition - b.partition).map(({partition, value}) => [
      partition ?? 0, "this instance", number(value),
      stopped.includes(partition) ? chip("stopped", "bad") : chip("running", "good"),
    ]);
  return table(["Partition", "Leader", "Events", "State"], rows, "This program stores no events.");
}

function backupCard(metric) {
  const [lag] = metric("backup_lag_seconds");
  if (!lag) return null;
  const isOld = lag.value >= BACKUP_LAG_WARNING_SECONDS;
  const age = lag.value > 0 ? `${duration(Math.ceil(lag.value) * 1000)} old` : "none";
  return card("", h("div.row", h("h2", "Continuous backup"), h("span.muted", "Oldest unprotected write"),
                    chip(age, isOld ? "bad" : "good"), isOld && h("b", "A restore would lack all writes since then.")));
}

async function storedOverview() {
  const log = await getIfServed("console/events");
  const rows = log?.newest.split(",").map((end) => end.split(":").map(Number).map(number)) ?? [];
  return [
    summary("", h("b", "This is a read-only view of stored data. "), service.directory), log && partial(log),
    note("It shows erased personal data, unless a sweep has removed that from these files."),
    card("Partitions", table(["Partition", "Events"], rows, "This directory has no log."),
         facts({"Last event": time(log?.events[0]?.recorded_at)})),
  ];
}

async function overviewView() {
  if (service.directory) return storedOverview();
  const [checks, metric, cluster] = await Promise.all([readChecks(), readMetrics(), getIfServed("cluster")]);
  addSample(metric);
  const processes = await readProcesses(metric).catch((error) => ({metric, calls: [], error}));
  return [
    lostInstances(cluster), health(checks, cluster, processes), processProblems(processes),
    processes.error && summary("warn", h("b", "The failing calls cannot be listed. "), processes.error.message),
    backupCard(metric),
    h("div.columns",
      has("console/events") &&
        chart("Commands per second", [["errorRate", "rejected or failed", "bad"], ["rate", "all", "accent"]]),
      has("models") && chart("Request latency in ms", [["p50", "p50", "accent"], ["p99", "p99", "event"]]),
      has("models") && chart("Largest lag in events",
                             [["subscriberLag", "subscribers", "process"], ["modelLag", "read models", "good"]])),
    h("div.columns", card("Partitions", partitionsTable(metric, cluster)), card("Readiness", checksTable(checks))),
  ];
}

async function clusterView() {
  const {address, partitions, ...cluster} = await get("cluster");
  const lag = (replica) => {
    if (!replica || replica.error) return chip(replica ? "stopped" : "unknown", "bad");
    if (partitions.some((one) => !one.connected)) return chip("unknown", "bad");
    return replica.copy === "none" ? "none" : number(replica.lag);
  };
  const others = Object.keys(partitions[0]?.other_copies ?? {});
  const zoned = (name) => (cluster.zones?.[name] ? `${name} in ${cluster.zones[name]}` : name);
  const voids = (partition) => Object.values(partition.void_records).reduce((sum, value) => sum + value, 0);
  return [
    lostInstances(cluster), summary(cluster.well ? "good" : "bad", cluster.summary),
    card("Partitions",
      table(["Partition", "Leader", "Epoch", "Replicas", "Void records", "State"],
            partitions.map((one) => [one.partition, leaderOf(one), one.epoch, one.copies, voids(one), one.state])),
      partitions.some(voids) &&
        note("Void records were ignored since this instance started. A few are normal after a failover.")),
    card("Replica lag in journal records",
      table(["Partition", `${zoned(address)} (here)`, ...others.map(zoned)],
            partitions.map((one) => [one.partition, lag(one), ...others.map((name) => lag(one.other_copies[name]))]))),
  ];
}

// A list has one column for each item.
function statusTable(section) {
  const items = [section].flat();
  const columns = items.map((item) => leaves(item));
  const rows = [...new Set(columns.flatMap((column) => [...column.keys()]))].map((path) =>
    [path, ...columns.map((column) => String(JSON.parse(column.get(path)?.replace(/^{}$/, "null") ?? "null") ?? ""))]);
  return table(["Field", ...items.map((item) => item?.name ?? "Value")],
               rows.filter(([path, ...values]) => path !== "name" && values.some(isPresent)), "It is empty.");
}

async function statusView() {
  const sections = Object.entries(await get("status"));
  const isNested = ([, value]) => value instanceof Object;
  const general = ["General", Object.fromEntries(sections.filter((one) => !isNested(one)))];
  const shown = sections.every(isNested) ? sections : [general, ...sections.filter(isNested)];
  return shown.map(([name, value]) => card(name, statusTable(value)));
}
