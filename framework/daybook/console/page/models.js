// The view Read models.

function rebuildState({error, waiting, seconds_left: left}) {
  if (error) return [chip("rebuild failed", "bad"), h("p", error)];
  return [chip(isPresent(left) ? `rebuilding, about ${number(left)} s left` : "rebuilding", "warn"),
          waiting && h("p", waiting)];
}

function modelState(model) {
  if (model.rebuild?.rows_are_wrong) return chip("wrong, not served", "bad");
  if (model.error) return [chip("stopped", "bad"), h("p", model.error)];
  if (model.waiting) return [chip("waiting", "warn"), h("p", model.waiting)];
  if (isPresent(model.seconds_left)) return chip(`building, about ${number(model.seconds_left)} s left`, "warn");
  if (model.served === undefined) return chip("stored");
  return model.served ? chip("served", "good") : chip("not served");
}

function onlineActions({name, rebuild}) {
  const path = `models/${name}/rebuild`;
  const isWrong = rebuild?.rows_are_wrong;
  return [
    (!rebuild || rebuild.error) &&
      action("Rebuild", path, `Rebuild ${name} on this instance? It switches to the new rows once they are complete.`,
             "PUT"),
    rebuild && !isWrong && action("Cancel rebuild", path, `Cancel the rebuild of ${name}?`, "DELETE"),
    !isWrong && action("Mark as wrong", `${path}?wrong`, `Stop serving ${name} on this instance, and rebuild it? Its ` +
                       "reads get 503, and the instance is not ready, until that has finished.", "PUT"),
  ];
}

function modelActions(model, rebuilds) {
  const {name, served, rebuilds_online: isOnline} = model;
  const rebuild = `console/rebuilds/${name}`;
  return h("div.row",
    !served && action("Switch to it", `models/${name}:serve`, `Serve ${name} to all readers of this instance?`),
    !served && action("Remove", `models/${name}`, `Remove the data of ${name}? You cannot switch to it again.`,
                      "DELETE"),
    isOnline && onlineActions(model),
    rebuilds && (rebuilds.models.includes(name) ?
      [action("Keep data", rebuild, `Cancel the rebuild of ${name}?`, "DELETE"), chip("restart to rebuild", "warn")] :
      !isOnline &&
      action("Rebuild", rebuild, `Rebuild ${name} from the log when this instance next starts? It is unavailable ` +
                                 "from then until it has caught up.", "PUT")));
}

async function parkedCard({name, parked_events: events}, parameters) {
  if (service.directory) return note(`Start the service to list and repair the parked events of ${name}.`);
  const path = `models/${name}/parked`;
  const {keys, next} = await get(path, {after: parameters.model === name && parameters.after});
  const row = ({key, ...parked}) => [
    has("console/events") ? link(key, "streams", {key}) : key, number(parked.events), time(parked.recorded_at),
    parked.error,
    h("div.row",
      action("Retry", withQuery(`${path}:retry`, {key}), `Apply the parked events of ${key} to ${name} again?`),
      action("Skip", withQuery(`${path}:skip`, {key}),
             `Skip the failing command of ${key}, and apply the later ones? ${name} lacks it until a rebuild.`),
      action("Drop", withQuery(`${path}:drop`, {key}),
             `Drop all parked events of ${key}? ${name} lacks them until a rebuild.`)),
  ];
  return card(`${name} has ${count(events, "parked event")}`,
    table(["Key", "Events", "Recorded", "Error", ""], keys.map(row), "There are no more keys."),
    h("div.row", action("Retry all", `${path}:retry?all`, `Apply all parked events to ${name} again?`),
      next && link("Next page", "models", {model: name, after: next})));
}

async function modelsView(parameters, memory) {
  const [{models}, rebuilds, map] =
    await Promise.all([get("models"), getIfServed("console/rebuilds"), memory.map ?? getIfServed("console/map")]);
  memory.map = map;
  const row = (model) => {
    const {process, first_version: first = model.name} = map?.readers?.find((one) => one.name === model.name) ?? {};
    const {position, log_end: end} = model.rebuild && !model.rebuild.error ? model.rebuild : model;
    const share = end ? position / end : 1;
    return [
      [model.name, first !== model.name && note(`a version of ${first}`), process && note("a process's to-do list")],
      [modelState(model), model.rebuild && [" ", rebuildState(model.rebuild)]],
      model.log_end !== null && h("progress", {value: share, "aria-label": "Progress"}),
      number(model.position), number(model.lag_events), number(model.parked_events), modelActions(model, rebuilds),
    ];
  };
  const headings = ["Name", "State", "Progress", "Position", "Lag", "Parked", ""];
  const checks = service.directory ? [] : await readChecks();
  const cutOff = checks.find(({name, tone}) => ["follows", "writes"].includes(name) && tone !== "good");
  return [cutOff && summary("warn", h("b", "The lag counts only the events that have arrived. "), advice(cutOff)),
          card("Read models", table(headings, models.map(row), "There are no read models.")),
          await Promise.all(models.filter((one) => one.parked_events > 0).map((one) => parkedCard(one, parameters)))];
}
