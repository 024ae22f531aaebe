#!/usr/bin/env python3
"""The fault matrix: what each fault costs etcd's Go client and three others, with ActorEtcd and with etcd.

Measures the chosen cells on each server that is named, and prints a table of the saved results. Fails if ActorEtcd
repeats a write, violates a guarantee, or does worse than etcd beyond the noise margin. etcd cannot run a pair, so
those cells are judged by their goals. Needs root and strace.
Specs/README.md describes the method."""
import argparse
import fnmatch
import json
import os
import shutil
import statistics
import subprocess
import sys
import time
from pathlib import Path

ROOT = Path(__file__).resolve().parents[4]
SETUPS = {"3": "3 members", "5": "5 members", "tls": "TLS and auth"}
AT_ONE_MEMBER = "kill stop freeze pause isolate cut-link packet-loss slow-disk hung-disk full-disk replace".split()
FAULTS = [
    "none", "stalls", *(f"{role}-{kind}" for kind in AT_ONE_MEMBER for role in ("leader", "follower")),
    "follower-catch-up", "rolling-restart", "leader-kill-on-slow-disks", "leader-slow-disk-bare-quorum",
]

# Three members behind one address.
BALANCERS = {"gateway": "Gateway", "haproxy-tcp": "HAProxy, TCP", "haproxy-http": "HAProxy, HTTP", "nginx": "nginx"}
BALANCED_FAULTS = [
    "none", "leader-kill", "follower-freeze", "leader-isolate", "follower-isolate", "follower-hung-disk",
    "leader-full-disk", "follower-full-disk", "rolling-restart",
]


def at_either(kinds, goals):
    return {f"{role}-{kind}": goals for kind in kinds.split() for role in ("leader", "follower")}


# The rows of a pair, and the most that each figure may be. The cells themselves check which members serve.
UNNOTICED = dict.fromkeys(
    "FailedShort FailedLong Lost5 Lost10 FailedJson FailedPickFirst FailedSingle "
    "EndedWatches EndedSingleWatches EndedJsonWatches".split(), 0)
PAIR_GOALS = {
    "none": UNNOTICED,
    **at_either("kill stop wipe", {"GapSeconds": 0.5}),
    **at_either("kill-distant-arbiter", {"GapSeconds": 0.5 + 2 * 0.3}),
    "rolling-restart": {"GapSeconds": 0.5},
    **at_either("freeze", {"GapSeconds": 3, "Lost10": 6}),  # Six sessions stay at the frozen member.
    "leader-cut-link": {"GapSeconds": 3, "Lost10": 0},
    **at_either("unplug mute hung-disk full-disk", {"GapSeconds": 3, "Lost10": 0}),
    **{f"arbiter-{kind}": UNNOTICED for kind in ("down", "silent", "slow", "emptied")},
    **at_either("outdated returns-first", {}),
}

# A figure may exceed etcd's by a quarter, plus about what one more second of a randomized election costs.
NOISE_FACTOR = 1.25
NOISE = {
    "FailedShort": 10, "FailedLong": 10, "Lost5": 2, "Lost10": 1, "GapSeconds": 1,
    "FailedJson": 2, "FailedPickFirst": 3, "FailedSingle": 3,
    "EndedWatches": 0, "EndedSingleWatches": 0, "EndedJsonWatches": 0,
}

# Each table's legend, the form of its entries, and its setups.
TABLES = [
    ("Failed requests (short + long deadline) / lost sessions (5 s + 10 s) / longest write gap in seconds",
     "{FailedShort:.0f}+{FailedLong:.0f} / {Lost5:.0f}+{Lost10:.0f} / {GapSeconds:.1f}", list(SETUPS)),
    ("Failed puts (JSON + pick-first + one endpoint) / ended watches (all endpoints + one endpoint + JSON)",
     "{FailedJson:.0f}+{FailedPickFirst:.0f}+{FailedSingle:.0f} / "
     "{EndedWatches:.0f}+{EndedSingleWatches:.0f}+{EndedJsonWatches:.0f}", ["3"]),
]
TABLES += [(f"Through one address. {legend}", form, list(BALANCERS)) for legend, form, _ in TABLES]

# On either server, the gap doubles if the first slow fsync happens to hold only writes whose clients give up.
NOISE_OF_FAULT = {"leader-slow-disk-bare-quorum": {**NOISE, "GapSeconds": 2.2}}


def parse_options():
    faults = f"Faults: {', '.join(FAULTS)}. Faults of a pair: {', '.join(PAIR_GOALS)}."
    parser = argparse.ArgumentParser(description=__doc__, epilog=faults)
    setups = ", ".join([*SETUPS, "pair", *BALANCERS])
    parser.add_argument("cells", nargs="*", default=["*"], help=f"patterns of FAULT.SETUP, with the setups {setups}")
    parser.add_argument("--ours", type=Path, help="the actor-etcd executable")
    parser.add_argument("--etcd", type=Path, help="the etcd executable")
    parser.add_argument("--results", type=Path, default=ROOT / ".cache/matrix", help="where results and logs are saved")
    parser.add_argument("--jobs", type=int, default=3, help="cells that run side by side")
    parser.add_argument("--add", action="store_true", help="keep these cells' earlier runs, and take medians")
    parser.add_argument("--no-build", action="store_true", help="use the specs as they were last built")
    options = parser.parse_args()
    cells = [f"{fault}.{setup}" for setup in SETUPS for fault in FAULTS] + [f"{fault}.pair" for fault in PAIR_GOALS]
    cells += [f"{fault}.{balancer}" for fault in BALANCED_FAULTS for balancer in BALANCERS]
    for pattern in options.cells:
        if not fnmatch.filter(cells, pattern):
            parser.error(f"no cell matches '{pattern}'; --help lists the faults")
    options.cells = [cell for cell in cells if any(fnmatch.fnmatch(cell, pattern) for pattern in options.cells)]
    options.servers = {name: path.resolve() for name in ("ours", "etcd") if (path := getattr(options, name))}
    if options.etcd and not options.ours and any(cell.endswith(".gateway") for cell in options.cells):
        parser.error("the cells of the gateway also need --ours")
    if options.servers and os.geteuid() != 0:
        parser.error("run this as root, which dropping packets and tracing members need")
    return options


def is_pair(cell):
    return cell.endswith(".pair")


def measure(options, server, cells, jobs):
    if not (cells := [cell for cell in cells if server == "ours" or not is_pair(cell)]):
        return
    folder = options.results.resolve() / server / time.strftime("%Y%m%d-%H%M%S")
    print(f"measuring {len(cells)} cells into {folder}", file=sys.stderr)
    environment = {
        **os.environ,
        "TMPDIR": "/dev/shm",  # On a shared disk, each cell's fsyncs would delay the others'.
        "DOTNET_ThreadPool_UnfairSemaphoreSpinLimit": "0",  # Spinning proxies would take the members' CPU time.
        "ACTOR_ETCD_SPECS_ETCD" if server == "etcd" else "ACTOR_ETCD_BINARY": str(options.servers[server]),
        "ACTOR_ETCD_SPECS_SERVER": server,
        "ACTOR_ETCD_SPECS_LONG": "1",
        "ACTOR_ETCD_SPECS_MATRIX_CELLS": ",".join(cells),
        "ACTOR_ETCD_SPECS_MATRIX_JOBS": str(jobs),
        "ACTOR_ETCD_SPECS_MATRIX_DIR": str(folder),
    }
    if "ours" in options.servers:
        environment["ACTOR_ETCD_BINARY"] = str(options.servers["ours"])  # It is also the gateway in front of etcd.
    specs = ROOT / "Specs/Processes/bin/Release/net11.0/ActorEtcd.Specs.Processes.dll"
    command = ["dotnet", "test", specs, "--nologo", "--filter", "FaultMatrixSpec.Cells_of_the_command"]
    subprocess.run(command, env=environment, stdout=sys.stderr, check=True)


def runs(options, server, cell):
    return sorted(options.results.glob(f"{server}/*/{cell}"))


def result_of(run):
    file = run / "result.json"
    return json.loads(file.read_text()) if file.exists() else None


def medians(options, server, cell):
    results = list(filter(None, map(result_of, runs(options, server, cell))))
    return results and {figure: statistics.median(result[figure] for result in results) for figure in NOISE}


def with_other_clients_together(figures):
    """A balancer decides which of them are at the faulty member, so only their sum is comparable."""
    others = ("FailedJson", "FailedPickFirst", "FailedSingle")
    rest = {figure: value for figure, value in figures.items() if figure not in others}
    return {**rest, "FailedOtherPuts": sum(figures[figure] for figure in others)}


def shortfalls(options, cell):
    ours, etcd = medians(options, "ours", cell), medians(options, "etcd", cell)
    if ours and is_pair(cell):
        return [
            f"{cell}: {figure} is {ours[figure]:.3g}, and the goal is {goal:.3g}"
            for figure, goal in PAIR_GOALS[cell.partition(".")[0]].items() if ours[figure] > goal
        ]
    if not (ours and etcd):
        return [f"{cell}: no result; measure it with {'--etcd' if ours else '--ours'}"]
    noises = NOISE_OF_FAULT.get(cell.partition(".")[0], NOISE)
    if cell.partition(".")[2] in BALANCERS:
        ours, etcd, noises = map(with_other_clients_together, (ours, etcd, noises))
    return [
        f"{cell}: {figure} is {ours[figure]:.3g}, and etcd's is {etcd[figure]:.3g}"
        for figure, noise in noises.items() if ours[figure] > etcd[figure] * NOISE_FACTOR + noise
    ]


def violations(options, server):
    """No median excuses these."""
    for run in (run for cell in options.cells for run in runs(options, server, cell)):
        if not (result := result_of(run)):
            yield f"{run}: did not finish; see the logs there"
        elif result["Repeated"]:
            yield f"{run}: {result['Repeated']} writes were applied twice"
        elif result["Violations"]:
            yield f"{run}: {result['Violations'][0]}"
        elif not (result["Acknowledged"] and result["Holds"]):
            yield f"{run}: no write succeeded, or the mutex was never held"


def print_table(options, legend, form, setups):
    def entry(server, cell):
        figures = cell in options.cells and medians(options, server, cell)
        return form.format(**figures) if figures else ""

    print(f"\n{legend}\n")
    print("| Fault |", " | ".join(f"{(SETUPS | BALANCERS)[setup]} | etcd" for setup in setups), "|")
    print("|---|" + "---:|---:|" * len(setups))
    for fault in FAULTS:
        entries = [entry(server, f"{fault}.{setup}") for setup in setups for server in ("ours", "etcd")]
        if any(entries):
            print(f"| {fault} |", " | ".join(entries), "|")


def print_pair_table(options):
    print("\nA pair, with the entries of both tables\n\n| Fault | Go client | Other clients |\n|---|---:|---:|")
    for cell in filter(is_pair, options.cells):
        if figures := medians(options, "ours", cell):
            print(f"| {cell.partition('.')[0]} |", " | ".join(form.format(**figures) for _, form, _ in TABLES[:2]), "|")


def main():
    options = parse_options()
    if options.servers and not options.no_build:
        build = ["dotnet", "build", ROOT / "Specs/Processes", "-c", "Release", "-v", "quiet", "-p:RunAnalyzers=false"]
        subprocess.run(build, stdout=sys.stderr, check=True)
    for server in options.servers:
        if not options.add:
            for run in (run for cell in options.cells for run in runs(options, server, cell)):
                shutil.rmtree(run)
        measure(options, server, options.cells, options.jobs)

    # An unlucky election or a busy neighbour must not decide, so a cell that looks worse is judged by three runs.
    if len(options.servers) == 2 and (doubtful := [cell for cell in options.cells if shortfalls(options, cell)]):
        for server in [*options.servers] * 2:
            measure(options, server, doubtful, jobs=1)

    for table in TABLES:
        print_table(options, *table)
    print_pair_table(options)
    for violation in violations(options, "etcd"):
        print("note:", violation)
    problems = [*violations(options, "ours"), *(line for cell in options.cells for line in shortfalls(options, cell))]
    for problem in problems:
        print("FAILED:", problem)
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main())
