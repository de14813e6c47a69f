// The view Processes.

const isBackoff = (wait) => ["daybook.saga.stuck", "daybook.saga.retry"].includes(wait.deadline);

function describeWait(wait) {
  if (wait.call) return h("p", `the response to "${wait.call}"`);
  if (wait.command) return h("p", `the outcome of ${shortName(wait.command)} to `, streamLink(wait.stream));
  const name = wait.deadline === "daybook.saga.timeout" ? "the step's timeout" : `the deadline "${wait.deadline}"`;
  return h("p", isBackoff(wait) ? "the next attempt" : name, " at ", time(wait.due_at));
}

function markActions({stream, step, is_undo: isUndo, is_wait: isWait}) {
  const target = (outcome) => withQuery("console/processes:resolve", {stream, step, undo: isUndo && 1, outcome});
  const question = (outcome, effect) =>
    `Mark ${isUndo ? "the undo of" : "the step"} "${step}" of ${stream} as ${outcome}? ${effect} ` +
    "Daybook cannot check this, and it cannot be taken back.";
  return [
    action("Mark done", target("done"), question("done", "The saga continues as if it had taken effect."), "POST",
           isWait ? ["note"] : ["note", "response_type", "response"]),
    action("Mark failed", target("failed"),
           question("failed", isUndo ? "The saga skips it, so the step stays in effect." :
                                       "The saga undoes the earlier steps, but not this one."), "POST", ["note"]),
  ];
}

function problemOf({call: name, error, response}) {
  return [h("p", name && h("b", `${name}: `), error), response && h("pre.response", {tabindex: 0}, response)];
}

function instanceRow(one) {
  const {stream, status, state, step, waits_for: waits} = one;
  const word = (one.phase || status).replace(/^[A-Z]+_/, "").toLowerCase().replace("unspecified", "not started");
  const retry = withQuery("console/processes:retry", {stream});
  return [
    [streamLink(stream), state && h("details", {"data-target": stream}, h("summary", "State"), json(state))],
    [one.is_stuck ? chip("stuck", "bad") : one.is_failing ? chip("retrying", "warn") : chip(word),
     step && note(`${one.is_undo ? "undo" : "step"} ${step}`)],
    [h("time", {datetime: one.since, title: one.since}, duration(Math.max(1, one.age_seconds) * 1000)),
     one.is_failing && h("p.muted.unbroken", count(one.attempts, "attempt"))],
    [one.is_wait && h("p", "an event"), waits.map(describeWait),
     waits.length === 0 && !one.is_wait && ["running", "executing"].includes(word) && "an event"],
    [one.problems.map(problemOf), one.phase && state?.failure && note(`Failed at ${state.failure}`)],
    h("div.row",
      one.can_retry && action("Retry now", retry, `Retry ${stream} now? Its pending command or call is sent again.`),
      step && markActions(one)),
  ];
}

async function instancesCard(title, query, ifEmpty) {
  const page = await get("console/processes", {...query, ...timeRange(query)});
  const {instances, next} = page;
  const {name, key, failing} = query;
  return card(`${title}: ${name}`,
    has("cluster") && !page.has_all_leaders &&
      summary("warn", "A leader cannot be asked, so only the failing calls of this instance are shown. ",
              link("See the leaders.", "cluster")),
    failing && instances.some((one) => one.can_retry) &&
      h("p", action("Retry all", withQuery("console/processes:retry", {all: 1, name}),
                    `Retry every instance of ${name} that waits for a retry, also those that are not shown?`)),
    table(["Instance", "Status", "Age", "Waits for", "Problem", ""], instances.map(instanceRow),
          next ? "None so far." : query.from || query.to ? "There are none in this time range." : ifEmpty),
    key && instances.length === 50 && note("These are the first 50. Enter more of the key."),
    next && note("There may be more. ", link("Continue", "processes", {...query, cursor: next})));
}

function noRetries(cursor) {
  if (cursor) return "There are no more.";
  if (service.directory) return "No saga is stuck. Only a running service shows all failing calls.";
  return "Nothing is waiting for a retry.";
}

async function processesView(parameters, memory) {
  const [{processes}, own] = await Promise.all([get("console/processes"), !service.directory && readMetrics()]);
  const stalled = !own ? [] : (await readChecks()).filter(({name}) => /^process\./.test(name));
  const warnings = stalled.map((one) => summary("warn", advice(one)));
  const {calls = [], metric} = own ? await readProcesses(own) : {};
  if (processes.length === 0) return [warnings, empty("No process manager runs here.")];
  const columns = Object.entries(!metric ? {} : {
    "Stuck": "sagas_stuck", "Retrying": "held", "Pending events": "inputs_waiting", "Commands": "commands_waiting",
    "Calls": "calls_waiting", "Deadlines": "deadlines",
  });
  const values = (process) =>
    columns.map(([, name]) => total(metric(`process_${name}`).filter((one) => one.process === process)));
  const name = memory.name ??=
    parameters.name ?? processes.find((process) => values(process).slice(0, 2).some(Boolean)) ?? calls[0]?.process ??
    processes[0];
  const rows = processes.map((process) => [
    link(process, "processes", {name: process}, process === name),
    ...values(process).map((value) => number(value) + (value >= 10_000 ? "+" : "")),
  ]);
  const {cursor, failing, key, from, to} = parameters;
  const query = {name, from, to};
  return [
    warnings, card("Process managers", table(["Name", ...columns.map(([heading]) => heading)], rows),
      form("processes", {...query, key}, [["key", `Key of a ${name} instance, or its beginning`], ...timeFields],
           "Find")),
    await Promise.all(key ? [instancesCard("Instances", {...query, key}, "No key starts with this text.")] : [
      (failing || !cursor) && instancesCard("Stuck or retrying", {...query, failing: 1, cursor}, noRetries(cursor)),
      !failing && instancesCard("Running", {...query, cursor}, `No ${cursor ? "further " : ""}instance is running.`),
    ]),
  ];
}
