#!/usr/bin/env python3
"""
Compares the put throughput of a pair, whose arbiter is etcd, with that of three members. The two clusters are loaded in
turn. Fails if the pair is slower beyond the noise margin, or if one of its members has continued alone.
"""
import argparse
import contextlib
import http.client
import os
import statistics
import sys

from local_cluster import LocalCluster
from quotas import describe

NOISE_FACTOR = 0.9

# The puts of a round, by the number of clients.
TOTALS = {1: 2_000, 500: 50_000}


def require_protected(pair):
    for member in pair.running:
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", pair.ports[member], timeout=10)) as link:
            link.request("GET", "/metrics")
            if b'actor_etcd_pair_state{state="protected"} 1' not in link.getresponse().read():
                raise RuntimeError(f"m{member} is not protected: {pair.log(f'm{member}')[-2000:]}")


def measure(cluster, clients):
    load = f"--conns {min(clients, 12)} --clients {clients} --total {TOTALS[clients]} --key-space-size 100000"
    puts = cluster.bench(f"put {load} --val-size 256", [cluster.leader()] if clients == 1 else None)
    return puts["requests_per_second"]


def compare(pair, three, clients, rounds):
    rates = {pair: [], three: []}
    for cluster in rates:
        measure(cluster, clients)
    for turn in range(rounds):
        for cluster in (pair, three) if turn % 2 else (three, pair):
            rates[cluster].append(measure(cluster, clients))
    ratio = statistics.median(rates[pair]) / statistics.median(rates[three])
    print(f"Puts per second, {clients} at a time: {describe(rates[pair])} with a pair, {describe(rates[three])} with "
          f"three members: {ratio - 1:+.1%}; load average {os.getloadavg()[0]:.1f}")
    return ratio


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--ours", required=True, type=os.path.abspath, help="the published actor-etcd")
    parser.add_argument("--etcd", default="/usr/bin/etcd", type=os.path.abspath, help="the arbiter's executable")
    parser.add_argument("--rounds", type=int, default=7)
    options = parser.parse_args()
    with contextlib.ExitStack() as stack:
        def start(server, size, *flags):
            cluster = stack.enter_context(LocalCluster(server, options.ours, flags, client_tls=False))
            for member in range(size):
                cluster.start(member, size)
            cluster.await_ready()
            return cluster

        arbiter = start(options.etcd, 1)
        pair, three = start(options.ours, 2, f"--arbiter={arbiter.urls[0]}/pairs"), start(options.ours, 3)
        pair.retry(lambda: require_protected(pair))
        ratios = [compare(pair, three, clients, options.rounds) for clients in TOTALS]
        pair.retry(lambda: require_protected(pair))
        if any("one member of the pair is alone" in pair.log(f"m{member}") for member in pair.running):
            return "FAILED: a member continued alone, so some puts reached only one disk; use an idle machine"
    return "FAILED: the pair is slower than three members" if min(ratios) < NOISE_FACTOR else 0


if __name__ == "__main__":
    sys.exit(main())
