#!/usr/bin/env python3
"""Rewrites the chart in README.md from the tables that `vs-etcd.py --etcd ... requests failover --rounds 5` prints."""
import argparse
import math
import pathlib
import re

# The label, and the case and measure of the row. Only medians of five or more rounds belong here.
BARS = (
    ("Puts, 1 client", "Put of 256 bytes, 1 client", "Requests/s"),
    ("Puts, 9 connections", "Put of 256 bytes, 1,000 clients", "Requests/s"),
    ("Puts, 100 connections", "Put of 256 bytes, 100 connections", "Requests/s"),
    ("Reads, 1 client", "Linearizable read, 1 client", "Requests/s"),
    ("Reads, 9 connections", "Linearizable read, 1,000 clients", "Requests/s"),
    ("Reads, 100 connections", "Linearizable read, 100 connections", "Requests/s"),
    ("Transactions, 100 clients", "Transaction of 4 KB, 100 clients", "Requests/s"),
    ("Write gap, leader killed", "The leader gets SIGKILL", "Median write gap, ms"),
)
PLACE = re.compile(r"(?<=^## Performance\n\n)(```mermaid\n.*?```\n\n)?", re.MULTILINE | re.DOTALL)


def read_rows(paths):
    """Both servers' cells by case and measure, from the tables that compare with etcd."""
    rows, title, is_comparison = {}, None, False
    for line in (line for path in paths for line in path.read_text("utf-8").splitlines()):
        cells = [cell.strip() for cell in line.split("|")[1:-1]]
        if cells[:2] == ["Case", "Measure"]:
            is_comparison = cells[2:4] == ["ActorEtcd", "etcd"]
        elif is_comparison and len(cells) == 5:
            title = cells[0] or title
            rows[title, cells[1]] = cells[2:4]
    return rows


def percent_of_time(rows, title, measure):
    if (title, measure) not in rows:
        raise SystemExit(f"no table compares '{title}' with etcd; pass the output of requests and failover")
    ours, etcd = (float(cell.replace(",", "")) for cell in rows[title, measure])
    return math.ceil(100 * etcd / ours if measure == "Requests/s" else 100 * ours / etcd)


def chart(rows):
    values = [percent_of_time(rows, title, measure) for _, title, measure in BARS]
    labels = ", ".join(f'"{label}"' for label, _, _ in BARS)
    return f"""```mermaid
xychart-beta horizontal
    %% Written by Specs/Benchmarks/chart.py.
    title "Time for the same requests, and to fail over (shorter is better)"
    x-axis [{labels}]
    y-axis "Percent of etcd's time" 0 --> {max(100, *values)}
    bar {values}
```

"""


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("tables", nargs="+", type=pathlib.Path, help="that output, or docs/reference/performance.md")
    parser.add_argument("--readme", type=pathlib.Path, default=pathlib.Path(__file__).parents[2] / "README.md")
    options = parser.parse_args()
    text, found = PLACE.subn(chart(read_rows(options.tables)), options.readme.read_text("utf-8"), count=1)
    if not found:
        raise SystemExit(f"{options.readme} needs the heading '## Performance', below which the chart goes")
    options.readme.write_text(text, "utf-8")


if __name__ == "__main__":
    main()
