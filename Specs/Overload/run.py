#!/usr/bin/python3
"""
Searches for an overload that stops a member. Three members run in cgroups of 256 MiB, and each seed draws a store near
its memory quota, heavy clients, slow readers and one slow stage. All members are killed under that load.

A seed fails if a member runs out of memory or exits, if a light client is not served, if a member does not start
again, or if an acknowledged write is missing afterwards. Needs root, the .NET SDK,
a C compiler and Debian's python3-grpcio.
"""
import argparse
import collections
import contextlib
import os
import random
import signal
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path.append(str(ROOT / "Specs/Benchmarks"))

# The library's handlers of fork wait for its threads, although each child here only calls exec.
os.environ["GRPC_ENABLE_FORK_SUPPORT"] = "0"

from client import KEYS_ONLY, TIMEOUT, Refused, prefix
from grpc_connection import field, fields, first
from load import SERVED, Load, write_and_read
from local_cluster import program
from members import Members
from plan import LOST_MEMBER, MEMBERS, Plan
from traffic import KEPT, HeavyClient, PairedClient, kinds

# With this many seeds, a kind of request that was never served is malformed.
SEEDS_FOR_ALL_KINDS = 100


class Run:
    """One seed."""

    def __init__(self, members, plan, seconds):
        self.members, self.plan, self.seconds = members, plan, seconds
        self.problems, self.outcomes, self.measured = [], collections.Counter(), []

    def run(self):
        phase = "the start"
        try:
            store = self.members.restore(self.plan.store)
            self.members.start(self.plan, is_slow=True)
            self.members.lead(self.plan.leader)
            if self.plan.has_proxy:
                self.members.start_proxy(self.plan)
            self.check(self.plan.before_load)
            acknowledged = self.overload(store)
            phase, began = "the restart", time.monotonic()
            self.members.start(self.plan)
            self.measured.append(f"restart {time.monotonic() - began:.1f} s")
            self.verify(acknowledged)
            self.check(self.plan.after_restart)
            self.problems += self.members.exits()
        except (RuntimeError, OSError, AssertionError) as error:
            self.problems.append(f"{phase} has failed: {', '.join(self.members.exits()) or error}")
        finally:
            self.members.kill()
        self.problems += self.members.memory_failures()

    def check(self, calm_checks):
        for check in calm_checks:
            try:
                check(self.members, random.Random(self.plan.seed))
            except (Refused, AssertionError) as error:
                self.problems.append(f"the calm {check.__name__} has failed: {error}")

    def overload(self, store):
        self.members.throttle(self.plan)
        if self.plan.application:
            self.members.start_application()
        peak, loss = 0, time.monotonic() + self.seconds * 2 / 3
        with Load(self.plan, store, self.members.cluster.ports, self.members.proxy_port, self.seconds) as load:
            while not load.light_client_is_done.wait(0.1) and not self.members.exits():
                peak = max(peak, self.members.anonymous_bytes())
                if self.plan.loses_member and time.monotonic() > loss and LOST_MEMBER in self.members.cluster.running:
                    self.members.cluster.kill(LOST_MEMBER)
            self.problems += self.members.exits()
            if load.problems:
                self.members.log_metrics()
            load.has_ended.set()
            self.members.kill()
        self.problems += load.problems
        self.outcomes = load.outcomes
        self.measured += [f"peak {peak >> 20} MiB", f"longest wait {load.longest_wait:.1f} s"]
        return load.acknowledged

    def verify(self, acknowledged):
        def check_writes(member):
            with self.members.client(member) as client:
                listed = self.members.retry(lambda: client.call("KV/Range", prefix(KEPT) + KEYS_ONLY))
                self.members.retry(lambda: write_and_read(client, b"restarted", TIMEOUT))
            found = {first(pair, 1): first(pair, 3) for number, pair in fields(listed) if number == 2}
            lost = [key for key, revision in acknowledged.items() if found.get(key, 0) < revision]
            assert not lost, f"m{member} has lost {len(lost)} acknowledged writes, such as that of {lost[0]}"

        def hash_of(member):
            with self.members.client(member) as client:
                self.members.retry(lambda: client.call("KV/Range", field(1, b"absent")))
                response = self.members.retry(lambda: client.call("Maintenance/HashKV"))
                return (first(response, 3), first(response, 4)), first(response, 2)

        def hashes_of_the_same_revisions():
            revisions, hashes = zip(*pool.map(hash_of, MEMBERS))
            if len(set(revisions)) > 1:
                raise RuntimeError(f"the members have hashed different revisions: {revisions}")
            return hashes

        with ThreadPoolExecutor(len(MEMBERS)) as pool:
            list(pool.map(check_writes, MEMBERS))
            hashes = self.members.retry(hashes_of_the_same_revisions)
            assert len(set(hashes)) == 1, f"the members have different hashes: {hashes}"


def seeds(text):
    start, _, end = text.partition("..")
    return range(int(start), int(end or start) + 1)


def print_outcomes(outcomes):
    for (kind, outcome), count in sorted(outcomes.items()):
        print(f"  {count:7} {kind}: {outcome}")


def search(members, plans, options):
    failed, outcomes = [], collections.Counter()
    for plan in plans:
        print(f"seed {plan.seed}: {plan}")
        began, run = time.monotonic(), Run(members, plan, options.seconds)
        run.run()
        outcomes += run.outcomes
        verdict = "FAILED" if run.problems else "passed"
        print(f"  {verdict} after {time.monotonic() - began:.1f} s", *run.measured, sep=", ")
        for problem in run.problems:
            print(f"  {problem}")
        if run.problems or options.verbose:
            print_outcomes(run.outcomes)
            members.keep_logs(options.logs / str(plan.seed))
        if run.problems:
            failed.append(str(plan.seed))
    if failed:
        sys.exit(f"FAILED: --seeds {' '.join(failed)}; the logs are in {options.logs}")
    unserved = [kind for kind in kinds(HeavyClient) + kinds(PairedClient) if not outcomes[kind, SERVED]]
    if unserved and len(plans) >= SEEDS_FOR_ALL_KINDS:
        print_outcomes(outcomes)
        sys.exit(f"FAILED: no seed has served {', '.join(unserved)}")


def build_application():
    project = ROOT / "Specs/Benchmarks"
    subprocess.run(["dotnet", "build", project, "-c", "Release", "--nologo", "-v", "quiet"], check=True)
    return str(project / "bin/Release/net11.0/ActorEtcd.Specs.Benchmarks")


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--ours", required=True, type=program, help="the published actor-etcd")
    parser.add_argument("--application", type=program, help="the program of Specs/Benchmarks; by default it is built")
    parser.add_argument("--seeds", nargs="+", type=seeds, help="such as 7 or 1..100; by default 100 new ones")
    parser.add_argument("--seconds", type=float, default=6, help="how long each seed's load lasts")
    parser.add_argument("--list", action="store_true", help="only print what the seeds draw")
    parser.add_argument("--verbose", action="store_true", help="also give the outcomes and logs of seeds that pass")
    parser.add_argument("--logs", type=Path, default=ROOT / ".cache/overload", help="gets the logs of failed seeds")
    options = parser.parse_args()
    start = random.randrange(1_000_000)
    plans = [Plan(seed) for part in options.seeds or [range(start, start + SEEDS_FOR_ALL_KINDS)] for seed in part]
    sys.stdout.reconfigure(line_buffering=True)
    if options.list:
        return print(*(f"seed {plan.seed}: {plan}" for plan in plans), sep="\n")
    if not options.application and any(plan.application for plan in plans):
        options.application = build_application()
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    with contextlib.ExitStack() as stack:
        search(Members(options.ours, options.application, stack), plans, options)


if __name__ == "__main__":
    main()
