// The view Read models.

function modelState(model) {
  if (model.error) return [chip("stopped", "bad"), h("p", model.error)];
  if (model.waiting) return [chip("waiting", "warn"), h("p", model.waiting)];
  if (isPresent(model.seconds_left)) return chip(`building, about ${number(model.seconds_left)} s left`, "warn");
  if (model.served === undefined) return chip("stored");
  return model.served ? chip("served", "good") : chip("not served");
}

function modelActions({name, served}, rebuilds) {
  const rebuild = `console/rebuilds/${name}`;
  return h("div.row",
    !served && action("Switch to it", `models/${name}:serve`, `Serve ${name} to all readers of this instance?`),
    !served && action("Remove", `models/${name}`, `Remove the data of ${name}? You cannot switch to it again.`,
                      "DELETE"),
    rebuilds && (rebuilds.models.includes(name) ?
      [action("Keep data", rebuild, `Cancel the rebuild of ${name}?`, "DELETE"), chip("restart to rebuild", "warn")] :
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
    const share = model.log_end ? model.position / model.log_end : 1;
    return [
      [model.name, first !== model.name && note(`a version of ${first}`), process && note("a process's to-do list")],
      modelState(model), model.log_end !== null && h("progress", {value: share, "aria-label": "Progress"}),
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
