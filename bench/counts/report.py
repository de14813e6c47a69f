"""Prints the figures, their parts, and how they compare with their targets."""

from collections.abc import Iterator

Parts = dict[str, float]  # one figure, by thread, system call or folder
Figures = dict[str, Parts]

DECIMALS = {"instructions": 0, "in models": 0, "allocations": 1, "system calls": 2, "stored bytes": 0, "CPU µs": 1}
TARGETS = {("command", "instructions"): 64_000, ("command", "allocations"): 42, ("command", "system calls"): 2.8,
           ("batch", "instructions"): 60_000, ("transfer", "instructions"): 540_000,
           ("atomic", "instructions"): 340_000, ("atomic", "allocations"): 450,
           ("shares", "instructions"): 430_000, ("account", "instructions"): 71_000,
           ("page", "instructions"): 1_300_000, ("sorted", "instructions"): 550_000, ("range", "instructions"): 720_000,
           ("common", "instructions"): 850_000, ("rare", "instructions"): 2_400_000, ("newrow", "in models"): 230_000,
           ("change", "in models"): 190_000, ("printtime", "instructions"): 2_000, ("readtime", "instructions"): 4_000}
CPU_RATIOS = {("batch", "command"): None, ("transfer", "relay"): None, ("atomic", "transfer"): 0.7,
              ("atomic", "relay"): 2.9, ("manysagas", "sagas"): 1.5}
INSTRUCTION_RATIOS = {("token", "command"): 1.1, ("restart", "batch"): 1.8}


def shown(figure: str, value: float | None) -> str:
    return "-" if value is None else f"{value:,.{DECIMALS[figure]}f}"


def verdict(value: float, target: float | None) -> str:
    return "" if target is None else f" ({'met' if value <= target else 'MISSED'}: at most {target:,})"


def breakdown(table: dict[str, Figures]) -> Iterator[str]:
    """Leaves out the parts below a hundredth of their figure."""
    for work, figures in table.items():
        for figure in DECIMALS:
            parts = sorted(figures.get(figure, {}).items(), key=lambda part: -part[1])
            least = sum(value for _, value in parts) / 100
            listed = [f"{name} {shown(figure, value)}" for name, value in parts if value > least]
            if listed:
                yield f"{work}, {figure}: {', '.join(listed)}"


def text_of(table: dict[str, Figures]) -> str:
    totals = {(work, figure): sum(parts.values())
              for work, figures in table.items() for figure, parts in figures.items() if parts}
    width = max(map(len, table))
    lines = [*breakdown(table), "", " " * width + "".join(f"{figure:>14}" for figure in DECIMALS)]
    for work in table:
        cells = (shown(figure, totals.get((work, figure))) for figure in DECIMALS)
        lines.append(work.ljust(width) + "".join(f"{cell:>14}" for cell in cells))
    lines.append("")
    for (work, figure), target in TARGETS.items():
        if value := totals.get((work, figure)):
            lines.append(f"{work}: {shown(figure, value)} {figure}{verdict(value, target)}")
    for (work, baseline), limit in INSTRUCTION_RATIOS.items():
        if (work, "instructions") in totals and (baseline, "instructions") in totals:
            ratio = totals[work, "instructions"] / totals[baseline, "instructions"]
            lines.append(f"{work}: {ratio:.3f} times the instructions of {baseline}{verdict(ratio, limit)}")
    for (work, baseline), ratio_max in CPU_RATIOS.items():
        if (work, "CPU µs") in totals and (baseline, "CPU µs") in totals:
            ratio = totals[work, "CPU µs"] / totals[baseline, "CPU µs"]
            lines.append(f"{work}: {ratio:.2f} times the CPU time of {baseline}{verdict(ratio, ratio_max)}")
    return "\n".join(lines)
