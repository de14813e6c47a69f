// The views Dead letters, Subscribers and Erasures.

const letterPath = (id) => `dead-letters/${encodeURIComponent(id)}`;

function letterActions({id, if_discarded}) {
  return [action("Resend", `${letterPath(id)}:resend`, `Resend the dead letter ${id}?`),
          action("Discard", `${letterPath(id)}:discard`,
                 `Discard the dead letter ${id}? ${if_discarded ?? "It will never take effect."}`)];
}

async function letterCard({id, plain}) {
  const {key, headers, value, message, record, if_discarded} = await get(letterPath(id) + (plain ? "/plain" : ""));
  return card(`Dead letter ${id}`, h("p", record), h("p", message),
    if_discarded && note(`This shows only the first command's events. If it is discarded, ${if_discarded}`),
    !plain && note("Letters and digits are masked."),
    json({key, headers, value}),
    h("div.row", letterActions({id, if_discarded}),
      action("Resend out of order", `${letterPath(id)}:resend?overtaken`,
             `Resend ${id}, even if it undoes a later command for the same aggregate?`),
      maySeeData() && link(plain ? "Mask the values" : "Show the values", "dead-letters", {id, plain: !plain && 1})));
}

async function deadLettersView(parameters) {
  const {id, after} = parameters;
  const {letters, next, more} = await get("dead-letters", {after});
  const rows = letters.map((letter) => [
    link(letter.id, "dead-letters", {id: letter.id, after}, letter.id === id), time(letter.set_aside_at),
    letter.kept_in,
    [h("b", letter.error), h("p", letter.message)], h("div.row", letterActions(letter)),
  ]);
  const ifGone = (error) => error.status === 404 ? empty(`The dead letter ${id} is not pending.`) : failure(error);
  return [
    id && await letterCard(parameters).catch(ifGone),
    card("Dead letters, oldest first",
         table(["Id", "Time", "Stored in", "Reason", ""], rows, "There are no dead letters."),
      next && link("Next page", "dead-letters", {after: next}), more && note("More appear once these are handled.")),
  ];
}

async function subscribersView() {
  const [metric, checks] = await Promise.all([readMetrics(), readChecks()]);
  const named = metric("subscriber_lag_events").map((one) => [one.name, one.slice, number(one.value)]).sort();
  const listeners = metric("listener_lag_seconds").map(({listener, value}) => [
    listener, number(value), checks.find((check) => check.name === `listener_${listener}`)?.text,
  ]).sort();
  const published = metric("publisher_lag_events");
  return [
    card("Subscribers", note(`This instance has ${count(total(metric("subscribers")), "open subscription")}.`),
      table(["Name", "Slice", "Lag in events"], named, "No subscriber has given its name since the start."),
      named.length > 0 && note("The lag counts from the last read at this instance. It keeps growing for a " +
                               "subscriber that has stopped, is refused, or has moved to another instance.")),
    published.length > 0 && card("Kafka publisher", facts({"Lag in events": number(total(published))})),
    listeners.length > 0 && card("Listeners to other services",
                                 table(["Name", "Lag in seconds", "Problem"], listeners)),
  ];
}

function erasureCards(report) {
  const tones = {swept: "good", blocked: "bad"};
  const rows = report.erasures.map((erasure) => [
    streamLink(erasure.stream, erasure.revision), time(erasure.requested_at),
    [chip(erasure.state, tones[erasure.state] ?? "warn"), h("p", erasure.reason)],
    h("details", h("summary", count(erasure.copies.length, "place")),
      erasure.copies.map((copy) => h("p", `${copy.place}: ${copy.until}`))),
  ]);
  const repeat = (text, streams) => streams.length > 0 && summary("bad", h("b", text), streams.join(", "));
  return [
    report.error && summary("bad", report.error),
    repeat("A restore has undone these erasures. Repeat them: ", report.missing_streams),
    repeat("These erased streams exist again. Erase them: ", report.recreated_streams),
    card("Sweep", facts({
      "Interval": report.sweep_interval ?? "off, by --erasure_sweep=never", "Pending erasures": number(report.pending),
      "Running": report.activity, "Last": time(report.last_sweep_at), "Next": time(report.next_sweep_at),
    }), report.sweep_interval &&
      h("p", action("Sweep now", "erasures/sweep",
                    "Remove the erased data from the files now? This cannot be undone."))),
    card("Erasures", table(["Stream", "Requested", "State", "Copies remain until"], rows,
                           report.has_log ? "The log has none." : "Only the service with the log lists erasures."),
      report.has_more && note("There are more. Search by stream.")),
    report.places.length > 0 && card("Places with copies",
      table(["Place", "Retention", "Remedy"], report.places.map((one) => [one.place, one.lifetime, one.remedy]))),
  ];
}

// A key alone stands for all streams with that key.
async function findErasures(key) {
  if (!key || !has("console/events")) return get("erasures", {stream: key});
  const {streams} = await get("console/events", {key, to: "1970-01-01T00:00:00Z"}).catch(() => ({streams: []}));
  const reports = await Promise.all(streams.map(({stream}) => get("erasures", {stream})));
  return reports.length === 0 ? get("erasures", {stream: key}) :
    {...reports[0], erasures: reports.flatMap((report) => report.erasures)};
}

async function erasuresView({stream}) {
  return [card("", form("erasures", {stream}, [["stream", "Stream or whole key", "account/7"]], "Search")),
          await findErasures(stream).then(erasureCards, failure)];
}
