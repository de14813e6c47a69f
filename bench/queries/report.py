"""The figures as a table, as JSON, and as a page with bars."""

import html
import json
import statistics

from bench.harness.page import STYLE, as_time, bars, number

TARGETS = (
    # what, side, beside, connections, figure, at least (ratio) or at most (microseconds)
    ("requests per second, relative to bare Beast", "daybook", "bare", 64, "per_second", 0.7),
    ("requests per second, relative to Django as written", "daybook", "django", 64, "per_second", 2500),
    ("requests per second, relative to Django with prefetching", "daybook", "prefetched", 64, "per_second", 280),
    ("requests per second, relative to the SQL statement", "daybook", "statement", 64, "per_second", 23),
    ("p50 at one connection, us", "daybook", None, 1, "p50_us", 100),
    ("p99 at one connection with concurrent writes, us", "daybook-written", None, 1, "p99_us", 1000),
)
TARGET_SIZE = 50


def label_of(bench, side, size):
    count = bench.queries.get((side.name, size))
    return side.label + (f" ({count} {'query' if count == 1 else 'queries'})" if count else "")


def figures(bench, chosen):
    """A row for each side and size."""
    found = []
    for size in bench.mix.sizes:
        for side in chosen:
            many, one = bench.figures[side.name, size, 64], bench.figures[side.name, size, 1]
            found.append({
                "size": size, "side": side.name, "label": label_of(bench, side, size),
                "queries": bench.queries.get((side.name, size)),
                "per_second": many.median("per_second"), "per_second_min": min(many.of("per_second")),
                "per_second_max": max(many.of("per_second")),
                "p50_us": one.median("p50_us"), "p99_us": one.median("p99_us"),
                "p50_us_min": min(one.of("p50_us")), "p50_us_max": max(one.of("p50_us")),
                "p99_us_min": min(one.of("p99_us")), "p99_us_max": max(one.of("p99_us")),
                "server_cpu_us": many.median("server_cpu_us"), "client_cpu_us": many.median("client_cpu_us"),
                "client_cpu_share": many.median("client_cpu_share"), "answered": sum(many.of("answered")),
                "answered_at_one": sum(one.of("answered")), "errors": sum(many.of("errors")) + sum(one.of("errors")),
                "bytes": bench.mean_bytes(size)})
    return found


def ratios(bench, side, beside, size, connections, name):
    """Round by round, since both were asked within the same minute."""
    ours, theirs = (bench.figures[s, size, connections].of(name) for s in (side, beside))
    return sorted(a / b for a, b in zip(ours, theirs))


def targets(bench, chosen):
    names, found = {side.name for side in chosen}, []
    if TARGET_SIZE not in bench.mix.sizes:
        return found
    for what, side, beside, connections, name, limit in TARGETS:
        if side not in names or (beside and beside not in names):
            continue
        if beside:
            values = ratios(bench, side, beside, TARGET_SIZE, connections, name)
            met = statistics.median(values) >= limit
        else:
            values = sorted(bench.figures[side, TARGET_SIZE, connections].of(name))
            met = statistics.median(values) <= limit
        found.append({"what": what, "limit": limit, "at_least": bool(beside), "median": statistics.median(values),
                      "min": values[0], "max": values[-1], "met": met})
    return found


def text_of(result):
    lines = []
    for size in result["mix"]["sizes"]:
        found = [row for row in result["rows"] if row["size"] == size]
        slowest = found[0]["per_second"]
        lines.append(f"\nclient/beneficiaries for clients with {size} beneficiaries: a page of {min(size, 50)}, "
                     f"{found[0]['bytes'] / 1000:.1f} kB")
        lines.append(f"{'':46}{'requests/s at 64 (range)':>30}{'x Django':>10}{'p50 at 1':>12}{'p99 at 1':>12}"
                     f"{'CPU time: server, caller':>26}")
        for row in found:
            spread = f"{number(row['per_second'])} ({number(row['per_second_min'])}-{number(row['per_second_max'])})"
            cpu = f"{number(row['server_cpu_us'])}, {number(row['client_cpu_us'])} us"
            lines.append(f"{row['label']:46}{spread:>30}{number(row['per_second'] / slowest):>10}"
                         f"{as_time(row['p50_us']):>12}{as_time(row['p99_us']):>12}{cpu:>26}")
    lines.append("")
    for row in result["writes"]:
        lines.append(f"Concurrent writes, {row['size']} beneficiaries, {row['connections']} connections: "
                     f"{row['per_second']:.0f}/s, p50 {as_time(row['p50_us'])}, p99 {as_time(row['p99_us'])}")
    lines.append(f"\nChecks for clients with {TARGET_SIZE} beneficiaries:")
    for target in result["targets"]:
        sign = ">=" if target["at_least"] else "<="
        lines.append(f"{'  ' if target['met'] else '! '}{target['what']}: {number(target['median'])} "
                     f"({number(target['min'])}-{number(target['max'])}) {sign} {number(target['limit'])}")
    lines.append("\nThe load generator's share of total CPU time at 64 connections: " +
                 ", ".join(f"{row['label']} {100 * row['client_cpu_share']:.0f} %" for row in result["rows"]
                           if row["size"] == result["mix"]["sizes"][-1]) + ".")
    return "\n".join(lines)


def page_of(result):
    at, mix = result["machine"], result["mix"]
    out = [f"<!doctype html>\n<html lang='en'><meta charset='utf-8'><meta name='viewport' "
           f"content='width=device-width'><title>client/beneficiaries side by side</title><style>{STYLE}</style>",
           "<h1>client/beneficiaries, side by side</h1>",
           f"<p>{html.escape(at['cpu'])}, {at['cores']} cores, Linux {html.escape(at['kernel'])}, {at['time']}. "
           f"BOS holds {mix['beneficiaries']:,} beneficiaries. Requests for a page of 50 cycle through "
           f"{mix['asked']} clients of each size. Each side is measured {result['rounds']} times for "
           f"{result['seconds']:g} s, interleaved with the others; the results are the median and the range. "
           "The load generator and the servers share the cores. Every side's responses had the same SHA-256 as BOS's. "
           "Bars are logarithmic: each gridline is ten times the previous one.</p>"]
    for size in mix["sizes"]:
        found = [row for row in result["rows"] if row["size"] == size]
        out.append(f"<h2>Clients with {size} beneficiaries, {found[0]['bytes'] / 1000:.1f} kB</h2>")
        speeds = bars(found, "per_second", "per_second_min", "per_second_max", number)
        waits = bars(found, "p99_us", "p50_us", "p99_us", as_time)
        out.append("<figure><figcaption>Requests per second at 64 connections (higher is better)</figcaption>"
                   f"{speeds}</figure><figure><figcaption>Latency at one connection, from p50 (where the thin line "
                   f"begins) to p99 (lower is better)</figcaption>{waits}</figure>")
        out.append("<div class='scroll'><table><tr><th></th><th>requests/s</th><th>times Django</th><th>p50</th>"
                   "<th>p99</th><th>server CPU time</th><th>caller CPU time</th></tr>")
        for row in found:
            cells = (number(row["per_second"]), number(row["per_second"] / found[0]["per_second"]),
                     as_time(row["p50_us"]), as_time(row["p99_us"]), as_time(row["server_cpu_us"]),
                     as_time(row["client_cpu_us"]))
            out.append(f"<tr><td>{html.escape(row['label'])}</td>{''.join(f'<td>{cell}</td>' for cell in cells)}</tr>")
        out.append("</table></div>")
    out.append(f"<h2>Checks for clients with {TARGET_SIZE} beneficiaries</h2><div class='scroll'><table>"
               "<tr><th></th><th>median</th><th>range</th><th>threshold</th></tr>")
    for target in result["targets"]:
        sign = "at least" if target["at_least"] else "at most"
        out.append(f"<tr{'' if target['met'] else ' class=missed'}><td>{html.escape(target['what'])}</td>"
                   f"<td>{number(target['median'])}</td><td>{number(target['min'])} – {number(target['max'])}</td>"
                   f"<td>{sign} {number(target['limit'])}{'' if target['met'] else ', missed'}</td></tr>")
    return "\n".join([*out, "</table></div></html>\n"])


def write(result, json_file, page_file):
    json_file.write_text(json.dumps(result, indent=1) + "\n", "utf-8")
    page_file.write_text(page_of(result), "utf-8")
