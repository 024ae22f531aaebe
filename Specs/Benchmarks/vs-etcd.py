#!/usr/bin/env python3
"""Runs ActorEtcd and another server in turn on loopback, and prints a Markdown table of medians and ratios. Data goes to TMPDIR."""
import argparse
import signal
import statistics
import sys
import time

from cases import catch_up, counts, failover, kubernetes, loads, onset, reconnect, rented, scale, stability, stalls, zones
from contender import Contender
from local_cluster import program

CASES = {case.__name__: case for case in (
    loads.requests, loads.lists, loads.watch, loads.light, loads.memory, kubernetes.kubernetes, failover.failover,
    counts.counts, reconnect.reconnect, rented.small_disk, rented.small_cpu,
    zones.zones, onset.onset, stability.saturated, stability.throttled, stability.distant,
    scale.start, scale.keys, scale.burst, scale.watchers, scale.leases, scale.expiry,
    stalls.join, catch_up.catch_up, stalls.checkpoint, stalls.maintenance)}


def parse_options():
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter,
        epilog="cases:\n" + "\n".join(f"  {name:12} {case.__doc__}" for name, case in CASES.items()))
    parser.add_argument("cases", nargs="+", choices=CASES, metavar="CASE", help="see below")
    parser.add_argument("--ours", type=program, default="bin/actor-etcd", help="a published actor-etcd, which is also the client (%(default)s)")
    other = parser.add_mutually_exclusive_group()
    other.add_argument("--etcd", type=program, help="the etcd to compare with")
    other.add_argument("--baseline", type=program, help="another actor-etcd to compare with")
    parser.add_argument("--benchmark", type=program, help="tools/benchmark of etcd 3.7, as the client of requests, lists, watch, light and memory")
    parser.add_argument("--kube-apiserver", type=program, help="for the case kubernetes")
    parser.add_argument("--rounds", type=int, default=1, help="runs of each case and server (%(default)s)")
    parser.add_argument("--members", type=int, choices=(1, 3), default=3, help="unless the case has its own number (%(default)s)")
    parser.add_argument("--scale", type=float, default=1, help="multiplies counts and durations; 0.01 is a smoke test (%(default)s)")
    parser.add_argument("--without-ours", action="store_true", help="measure only --etcd or --baseline")
    parser.add_argument("--fault", dest="faults", action="append", choices=onset.FAULTS, help="of onset (all)")
    parser.add_argument("--seconds", type=int, default=600, help="of saturated, throttled and distant (%(default)s)")
    options = parser.parse_intermixed_args()
    if "kubernetes" in options.cases and not options.kube_apiserver:
        parser.error("the case kubernetes needs --kube-apiserver")
    if options.without_ours and not (options.etcd or options.baseline):
        parser.error("--without-ours needs --etcd or --baseline")
    if min(options.rounds, options.seconds, options.scale) <= 0:
        parser.error("--rounds, --seconds and --scale must be positive")
    return options


def measure(case, servers, options):
    """A case yields (title, measure, value). Returns, for each title and measure, each server's values in the order of the rounds."""
    rows = {}
    for turn in range(options.rounds):
        for name in sorted(servers, reverse=turn % 2 == 1):
            began = time.monotonic()
            for title, what, value in case(Contender(servers[name], options)):
                rows.setdefault((title, what), {server: [] for server in servers})[name].append(value)
            print(f"{case.__name__}, round {turn + 1}, {name}: {time.monotonic() - began:.0f} s", file=sys.stderr)
    return rows


def median(values):
    if None in values:
        return "-"
    value = statistics.median(values)
    return f"{value:,.{0 if value >= 20 or value == int(value) else 1 if value >= 2 else 2}f}"


def ratio(ours, theirs):
    """Of the medians, and after several rounds the range of the rounds' own ratios."""
    if None in ours + theirs or not statistics.median(theirs):
        return "-"
    rounds = [own / other for own, other in zip(ours, theirs) if other]
    spread = f" ({min(rounds):.2f} to {max(rounds):.2f})" if len(rounds) > 1 else ""
    return f"{statistics.median(ours) / statistics.median(theirs):.2f}{spread}"


def main():
    options = parse_options()
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    servers = {name: path for name, path in (("ActorEtcd", options.ours), ("etcd", options.etcd), ("Baseline", options.baseline)) if path}
    if options.without_ours:
        del servers["ActorEtcd"]
    columns = [*servers, "Ratio"] if len(servers) > 1 else [*servers]
    print(f"| Case | Measure | {' | '.join(columns)} |\n|---|---|{'---:|' * len(columns)}")
    previous = None
    for name in options.cases:
        for (title, what), values in measure(CASES[name], servers, options).items():
            cells = [median(rounds) for rounds in values.values()] + ([ratio(*values.values())] if len(servers) > 1 else [])
            print(f"| {'' if title == previous else title + ' '}| {what} | {' | '.join(cells)} |", flush=True)
            previous = title


if __name__ == "__main__":
    main()
