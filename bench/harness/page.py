"""What the pages and tables of the benchmarks have in common."""

import html
import math
import os
import platform
import time
from collections.abc import Callable, Sequence
from typing import Any

Show = Callable[[Any], str]


def machine() -> dict[str, Any]:
    model = "unknown"
    with open("/proc/cpuinfo", encoding="utf-8") as file:
        for line in file:
            if line.startswith("model name"):
                model = line.partition(":")[2].strip()
                break
    return {"cpu": model, "cores": len(os.sched_getaffinity(0)), "kernel": platform.release(),
            "memory_bytes": os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE"),
            "time": time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime()), "load_at_end": os.getloadavg()[0]}


def number(value: float) -> str:
    if value >= 100 or isinstance(value, int):
        return f"{value:,.0f}"
    return f"{value:.1f}" if value >= 10 else f"{value:.2f}"


def as_time(us: float) -> str:
    if us < 1000:
        return f"{us:.0f} us"
    return f"{number(us // 1000 if isinstance(us, int) else us / 1000)} ms"


def verdict(is_met: bool, target: str) -> str:
    return f"{'met' if is_met else 'MISSED'}: {target}"


def text_table(head: Sequence[str], rows: Sequence[Sequence[str]], notes: Sequence[str]) -> str:
    """For a terminal: right-aligned columns, and the notes below them."""
    widths = [max(map(len, column)) for column in zip(head, *rows, strict=True)]
    lines = ["  ".join(cell.rjust(width) for cell, width in zip(row, widths, strict=True)) for row in (head, *rows)]
    return "\n".join([*lines, "", *notes])


COLOURS = """
:root { color-scheme: light dark; --ink: #1c2128; --soft: #667; --line: #d5d9e0; --page: #fff; --bar: #9aa7b8;
  --ours: #0b7a5e; }
@media (prefers-color-scheme: dark) { :root { --ink: #e6e9ee; --soft: #9aa3b0; --line: #38404c; --page: #14181d;
  --bar: #5f6c7d; --ours: #2fb58e; } }
"""
SHAPES = """
svg text { fill: var(--ink); font-size: 13px; }
svg .soft { fill: var(--soft); font-size: 11px; } svg line { stroke: var(--line); }
svg .bar { fill: var(--bar); } svg .ours { fill: var(--ours); } svg .spread { stroke: var(--ink); }
svg .way { fill: none; stroke: var(--ours); stroke-width: 2; }
"""
STYLE = COLOURS + SHAPES + """
body { font: 15px/1.5 system-ui, sans-serif; color: var(--ink); background: var(--page); margin: 2rem auto;
  max-width: 68rem; padding: 0 1rem; }
h1 { font-size: 1.5rem; } h2 { font-size: 1.1rem; margin-top: 2.2rem; }
p, figcaption { color: var(--soft); } figure { margin: .6rem 0; overflow-x: auto; }
svg { width: 100%; min-width: 40rem; height: auto; }
.scroll { overflow-x: auto; } table { border-collapse: collapse; width: 100%; font-variant-numeric: tabular-nums; }
th, td { text-align: right; padding: .3rem .6rem; border-bottom: 1px solid var(--line); white-space: nowrap; }
th:first-child, td:first-child { text-align: left; } .missed { color: #c0392b; }
"""

LABEL, PLOT, TEXT, ROW = 350, 480, 130, 26


def bars(rows: Sequence[dict[str, Any]], value: str, low: str, high: str, show: Show) -> str:
    """One figure: a bar a row over a logarithmic scale, a thin line from `low` to `high`, the names of figures."""
    least, most = min(row[low] for row in rows), max(row[high] for row in rows)
    first, last = math.floor(math.log10(least)), math.ceil(math.log10(most) + 1e-9)

    def x(v: float) -> float:
        return LABEL + PLOT * (math.log10(v) - first) / max(last - first, 1)

    height = ROW * len(rows) + 24
    out = [f'<svg viewBox="0 0 {LABEL + PLOT + TEXT} {height}" role="img">']
    for power in range(first, last + 1):
        at = x(10**power)
        out.append(f'<line x1="{at:.1f}" y1="0" x2="{at:.1f}" y2="{height - 20}"/>'
                   f'<text class="soft" x="{at:.1f}" y="{height - 5}" text-anchor="middle">{show(10**power)}</text>')
    for place, row in enumerate(rows):
        top = place * ROW + 4
        kind = "ours" if row["side"].startswith("daybook") else "bar"
        end, begin_line, end_line = x(row[value]), x(row[low]), x(row[high])
        middle_y = top + ROW / 2 - 3
        out.append(
            f'<text x="{LABEL - 8}" y="{top + 14}" text-anchor="end">{html.escape(row["label"])}</text>'
            f'<rect class="{kind}" x="{LABEL}" y="{top}" width="{max(end - LABEL, 1):.1f}" height="{ROW - 8}"/>'
            f'<line class="spread" x1="{begin_line:.1f}" y1="{middle_y}" x2="{end_line:.1f}" y2="{middle_y}"/>'
            f'<text x="{max(end, end_line) + 6:.1f}" y="{top + 14}">{show(row[value])}</text>')
    return "\n".join([*out, "</svg>"])


def bars_file(title: str, notes: Sequence[str], drawing: str) -> str:
    """An SVG file for the manual: what bars() has drawn, below a title and above lines of notes."""
    view, _, shapes = drawing.partition("\n")
    width, height = map(int, view.split('"')[1].split()[2:])
    top, line = 44, 16
    total = top + height + line * (len(notes) + 1)
    return "\n".join([
        f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {width} {total}" role="img">',
        f"<title>{html.escape(title)}</title><style>{COLOURS}{SHAPES} svg {{ font-family: sans-serif; }}</style>",
        f'<rect width="{width}" height="{total}" style="fill: var(--page)"/>',
        f'<text x="16" y="26" style="font-size: 16px; font-weight: bold">{html.escape(title)}</text>',
        f'<g transform="translate(0 {top})">{shapes.removesuffix("</svg>")}</g>',
        *(f'<text class="soft" x="16" y="{top + height + line * place}">{html.escape(note)}</text>'
          for place, note in enumerate(notes, 1)), "</svg>\n"])


WIDTH, HEIGHT, LEFT, BOTTOM = 960, 220, 90, 30


def plot(rows: Sequence[dict[str, Any]], x: str, value: str, low: str, high: str, show_x: Show, show: Show) -> str:
    """One figure: a line over a logarithmic scale of `x`, a thin line from `low` to `high` at each point."""
    first, last = math.log10(rows[0][x]), math.log10(rows[-1][x])
    most = 1.15 * max(row[high] for row in rows)

    def place(of: float) -> float:
        return LEFT + 60 + (WIDTH - LEFT - 120) * (math.log10(of) - first) / max(last - first, 1e-9)

    def level(of: float) -> float:
        return HEIGHT - BOTTOM - (HEIGHT - BOTTOM) * of / most

    out = [f'<svg viewBox="0 0 {WIDTH} {HEIGHT}" role="img">']
    step = 10 ** math.floor(math.log10(most / 2))
    step *= next(times for times in (1, 2, 5, 10) if most / (times * step) < 6)
    for count in range(math.floor(most / step) + 1):
        y = level(count * step)
        out.append(f'<line x1="{LEFT}" y1="{y:.1f}" x2="{WIDTH}" y2="{y:.1f}"/>'
                   f'<text class="soft" x="{LEFT - 8}" y="{y + 4:.1f}" text-anchor="end">{show(count * step)}</text>')
    way = " ".join(f"{place(row[x]):.1f},{level(row[value]):.1f}" for row in rows)
    out.append(f'<polyline class="way" points="{way}"/>')
    for row in rows:
        at, y = place(row[x]), level(row[value])
        out.append(f'<line class="spread" x1="{at:.1f}" y1="{level(row[low]):.1f}" x2="{at:.1f}" '
                   f'y2="{level(row[high]):.1f}"/><circle class="ours" cx="{at:.1f}" cy="{y:.1f}" r="4"/>'
                   f'<text x="{at + 8:.1f}" y="{y - 8:.1f}">{show(row[value])}</text>'
                   f'<text class="soft" x="{at:.1f}" y="{HEIGHT - 8}" text-anchor="middle">{show_x(row[x])}</text>')
    return "\n".join([*out, "</svg>"])


def figure(caption: str, drawing: str) -> str:
    return f"<figure><figcaption>{html.escape(caption)}</figcaption>{drawing}</figure>"


def table(head: Sequence[str], rows: Sequence[Sequence[str]]) -> str:
    def line(kind: str, cells: Sequence[str]) -> str:
        return f"<tr>{''.join(f'<{kind}>{html.escape(cell)}</{kind}>' for cell in cells)}</tr>"

    return f"<div class='scroll'><table>{line('th', head)}{''.join(line('td', row) for row in rows)}</table></div>"


def items(lines: Sequence[str]) -> str:
    return f"<ul>{''.join(f'<li>{html.escape(line)}</li>' for line in lines)}</ul>"


def document(title: str, at: dict[str, Any], about: str, parts: Sequence[str]) -> str:
    """The whole page. `at` is what machine() says."""
    where = f"{at['cpu']}, {at['cores']} cores, Linux {at['kernel']}, {at['time']}. {about}"
    return "\n".join([
        "<!doctype html>\n<html lang='en'><meta charset='utf-8'><meta name='viewport' content='width=device-width'>"
        f"<title>{html.escape(title)}</title><style>{STYLE}</style>",
        f"<h1>{html.escape(title)}</h1>", f"<p>{html.escape(where)}</p>", *parts, "</html>\n"])
