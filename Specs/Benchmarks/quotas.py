#!/usr/bin/env python3
"""Compares put throughput and CPU time without quotas and with 1,000, one of which covers each key. Two sole members are loaded in turn."""
import argparse
import contextlib
import os
import statistics

from local_cluster import LocalCluster

QUOTAS = 1000
KEYS = 100 * QUOTAS


def set_quotas(cluster):
    # The load's keys are numbers of eight digits, so six of them select 100 keys.
    for number in range(QUOTAS):
        cluster.ctl(f"quota set {number:06} --bytes 1GiB --keys 1000000 --rate 1000000")


def measure(cluster, total):
    before = cluster.cpu_seconds()
    puts = cluster.bench(f"put --conns 10 --clients 500 --total {total} --key-space-size {KEYS} --val-size 256")
    cpu = cluster.cpu_seconds() - before
    cluster.ctl(f"compaction {cluster.statuses()[0]['header']['revision']} --physical --command-timeout 60s")
    cluster.ctl("defrag --command-timeout 60s")
    return puts["requests_per_second"], cpu / total * 1e6


def describe(values):
    return f"{statistics.median(values):.1f} ({min(values):.1f} to {max(values):.1f})"


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--ours", required=True, type=os.path.abspath, help="the published actor-etcd")
    parser.add_argument("--rounds", type=int, default=7)
    parser.add_argument("--total", type=int, default=100_000, help="puts of each round")
    options = parser.parse_args()
    with contextlib.ExitStack() as stack:
        clusters = {}
        for quotas in (0, QUOTAS):
            cluster = clusters[quotas] = stack.enter_context(LocalCluster(options.ours, options.ours, client_tls=False))
            cluster.start(0, size=1)
            cluster.await_ready()
            if quotas:
                set_quotas(cluster)
            measure(cluster, options.total)

        results = {quotas: [] for quotas in clusters}
        for turn in range(options.rounds):
            for quotas in sorted(clusters, reverse=turn % 2 == 1):
                results[quotas].append(measure(clusters[quotas], options.total))

    for column, name in enumerate(("Puts per second", "CPU time, µs per put")):
        plain, limited = ([result[column] for result in rounds] for rounds in results.values())
        change = statistics.median(limited) / statistics.median(plain) - 1
        print(f"{name}: {describe(plain)} without quotas, {describe(limited)} with {QUOTAS}: {change:+.1%}")


if __name__ == "__main__":
    main()
