// The view Processes.

const isBackoff = (wait) => ["daybook.saga.stuck", "daybook.saga.retry"].includes(wait.deadline);

function describeWait(wait) {
  if (wait.call) return h("p", `the response to "${wait.call}"`);
  if (wait.command) return h("p", `the outcome of ${shortName(wait.command)} to `, streamLink(wait.stream));
  const name = wait.deadline === "daybook.saga.timeout" ? "the step's timeout" : `the deadline "${wait.deadline}"`;
  return h("p", isBackoff(wait) ? "the next attempt" : name, " at ", time(wait.due_at));
}

function instanceRow({stream, status, state, waits_for: waits, failure: error}) {
  const saga = state?.run?.data_type ? state : {};
  const isFailing = Boolean(error) || waits.some(isBackoff);
  const word = (saga.phase ?? status).replace(/^[A-Z]+_/, "").toLowerCase().replace("unspecified", "not started");
  const retry = withQuery("console/processes:retry", {stream});
  return [
    [streamLink(stream), state && h("details", {"data-target": stream}, h("summary", "State"), json(state))],
    [saga.stuck ? chip("stuck", "bad") : isFailing ? chip("retrying", "warn") : chip(word),
     saga.pending && note(`${saga.pending.is_undo ? "undoing" : "step"} ${saga.pending.step}`)],
    waits.length > 0 ? waits.map(describeWait) : status === "STATUS_RUNNING" && "an event",
    [saga.stuck, error, saga.failure].filter(isPresent).map((text) => h("p", text)),
    isFailing && action("Retry now", retry, `Retry ${stream} now? Its pending command or call is sent again.`),
  ];
}

async function instancesCard(title, query, ifEmpty) {
  const {instances, next} = await get("console/processes", query);
  return card(`${title}: ${query.name}`,
    table(["Instance", "Status", "Waits for", "Problem", ""], instances.map(instanceRow),
          next ? "None so far." : ifEmpty),
    query.key && instances.length === 50 && note("These are the first 50. Enter more of the key."),
    next && note("There may be more. ", link("Continue", "processes", {...query, cursor: next})));
}

function noRetries(cursor) {
  if (cursor) return "There are no more.";
  if (service.directory) return "No saga is stuck. Failed calls are not stored, so only a running service shows them.";
  return `Nothing is waiting for a retry${has("cluster") ? " in the partitions that this instance leads" : ""}. ` +
         "A retry that the process schedules itself appears below as a deadline.";
}

async function processesView(parameters, memory) {
  const [{processes}, metric] = await Promise.all([get("console/processes"), !service.directory && readMetrics()]);
  const stalled = !metric ? [] : (await readChecks()).filter(({name}) => /^process\./.test(name));
  const warnings = stalled.map((one) => summary("warn", advice(one)));
  if (processes.length === 0) return [warnings, empty("No process manager runs here.")];
  const columns = Object.entries(!metric ? {} : {
    "Stuck": "sagas_stuck", "Retrying": "held", "Pending events": "inputs_waiting", "Commands": "commands_waiting",
    "Calls": "calls_waiting", "Deadlines": "deadlines",
  });
  const values = (process) =>
    columns.map(([, name]) => total(metric(`process_${name}`).filter((one) => one.process === process)));
  const name = memory.name ??=
    parameters.name ?? processes.find((process) => values(process).slice(0, 2).some(Boolean)) ?? processes[0];
  const rows = processes.map((process) => [
    link(process, "processes", {name: process}, process === name),
    ...values(process).map((value) => number(value) + (value === 10_000 ? "+" : "")),
  ]);
  const {cursor, failing, key} = parameters;
  return [
    warnings, card("Process managers", table(["Name", ...columns.map(([heading]) => heading)], rows),
      form("processes", {name, key}, [["key", `Key of a ${name} instance, or its beginning`]], "Find"),
      has("cluster") && note("Only the leader of a process's partition shows its failed calls and commands.")),
    await Promise.all(key ? [instancesCard("Instances", {name, key}, "No key starts with this text.")] : [
      (failing || !cursor) && instancesCard("Stuck or retrying", {name, failing: 1, cursor}, noRetries(cursor)),
      !failing && instancesCard("Running", {name, cursor}, `No ${cursor ? "further " : ""}instance is running.`),
    ]),
  ];
}
