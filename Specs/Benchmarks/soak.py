#!/usr/bin/env python3
"""Three members with the settings of 'init' and a backup get Kubernetes-like traffic and a fault every minute.

m1 is never restarted. Exits with 1 unless its memory, mappings, descriptors, threads, files and p99 level off, the
traffic was served, and the members and the backup agree at the end.
"""
import argparse
import asyncio
import contextlib
import itertools
import json
import os
import random
import re
import shutil
import signal
import ssl
import subprocess
import sys
import time
from pathlib import Path

from churn import Churn
from levelling import SAMPLES_MIN, Slack, check_planted_series, levels, levels_off
from local_cluster import Processes, free_ports

MEMBERS = SURVIVOR, *OTHERS = 1, 2, 3
SAMPLE_SECONDS, AWAY_SECONDS, READY_SECONDS, RETRY_SECONDS = 5, 5, 120, 0.5
FAILED_SHARE_MAX = 0.25

# Half an hour lies between the levels that are compared, so anything that each fault leaves behind exceeds these.
SLACKS = {
    "anon MB": Slack(0.1, 8), "mappings": Slack(0.05, 10), "descriptors": Slack(0, 8), "threads": Slack(0, 3),
    "files": Slack(0.1, 3), "disk MB": Slack(0.15, 64), "backup files": Slack(0.25, 20), "backup MB": Slack(0.25, 64),
    "p99 ms": Slack(0.5, 10),
}


def variables_in(file):
    return dict(re.findall(r'^(?:export )?(ETCD\w+)="(.*)"$', file.read_text(), re.MULTILINE))


def files_and_megabytes(directory):
    sizes = []
    for parent, _, names in os.walk(directory):
        for name in names:
            with contextlib.suppress(FileNotFoundError):
                sizes.append(os.stat(os.path.join(parent, name)).st_blocks * 512)
    return len(sizes), sum(sizes) / 1e6


class Cluster(Processes):
    """Follows the steps that 'init' prints, with a directory in place of each host."""

    def __init__(self, program):
        super().__init__()
        self.program, self._state = program, "new"
        self.backup = f"file://{self.path('backup')}"

        # A member's peer port is the one after its client port.
        free = free_ports(20)
        self.ports = dict(zip(MEMBERS, (port for port in free if port % 2 == 0 and port + 1 in free)))

    def create(self):
        members = [f"--member=m{member}=127.0.0.1:{port}" for member, port in self.ports.items()]
        self.run([self.program, "init", *members, "--out=."])
        for member in MEMBERS:
            self.start(member)
        self.await_healthy()
        for command in ("user add root --no-password", "user grant-role root root", "auth enable"):
            self.ctl(command)
        self._state = "existing"

    def start(self, member):
        folder = Path(self.path(f"m{member}"))
        settings = {key: value.replace("/etc/etcd", str(folder))
                    for key, value in variables_in(folder / "etcd.conf").items()}
        settings.update(ETCD_DATA_DIR=self.data_of(member), ETCD_INITIAL_CLUSTER_STATE=self._state,
                        ETCD_BACKUP_URL=self.backup, ETCD_BACKUP_RETENTION="1m")
        self.launch(member, [self.program], settings)

    def data_of(self, member):
        return self.path(f"m{member}.etcd")

    def tls_context(self):
        context = ssl.create_default_context(cafile=self.path("admin/ca.pem"))
        context.load_cert_chain(self.path("admin/client.pem"), self.path("admin/client-key.pem"))
        context.set_alpn_protocols(["h2"])
        return context

    def ctl(self, command, members=MEMBERS):
        endpoints = ",".join(f"https://127.0.0.1:{self.ports[member]}" for member in members)
        return self.run([self.program, "ctl", *command.split(), f"--endpoints={endpoints}", "--command-timeout=30s",
                         "--cacert=admin/ca.pem", "--cert=admin/client.pem", "--key=admin/client-key.pem"])

    def retry_ctl(self, command, members=MEMBERS):
        self.retry(lambda: self.ctl(command, members), READY_SECONDS, RETRY_SECONDS)

    def await_healthy(self):
        self.retry_ctl("endpoint health")


class Faults:
    """Every kind comes once before any comes again, and each ends with a healthy cluster."""

    def __init__(self, cluster, seed):
        self._cluster, self._random = cluster, random.Random(seed)

    async def run(self, every, count):
        kinds = [self.kill, self.terminate, self.replace_disk, self.pause, self.move_leader, self.maintain]
        rounds = itertools.chain.from_iterable(self._random.sample(kinds, len(kinds)) for _ in itertools.count())
        began = time.monotonic()
        for number, kind in zip(range(count), rounds):
            await asyncio.sleep(began + (number + 0.5) * every - time.monotonic())
            member = self._random.choice(MEMBERS if kind in (self.pause, self.move_leader) else OTHERS)
            print(f"fault: {kind.__name__} m{SURVIVOR if kind == self.maintain else member}", flush=True)
            await asyncio.to_thread(kind, member)
            await asyncio.to_thread(self._cluster.await_healthy)

    def kill(self, member, how=signal.SIGKILL):
        self._cluster.kill(member, how, READY_SECONDS)
        time.sleep(AWAY_SECONDS)
        self._cluster.start(member)

    def terminate(self, member):
        self.kill(member, signal.SIGTERM)

    def replace_disk(self, member):
        self._cluster.kill(member)
        shutil.rmtree(self._cluster.data_of(member))
        self._cluster.start(member)

    def pause(self, member):
        self._cluster.running[member].send_signal(signal.SIGSTOP)
        time.sleep(AWAY_SECONDS)
        self._cluster.running[member].send_signal(signal.SIGCONT)

    def move_leader(self, member):
        status = json.loads(self._cluster.ctl("endpoint status -w json", [member]))[0]["Status"]
        self._cluster.retry_ctl(f"move-leader {status['header']['member_id']:x}")

    def maintain(self, _):
        for command in ("snapshot save snapshot.db", "defrag"):
            self._cluster.retry_ctl(command, [SURVIVOR])


async def sample(cluster, churn, count):
    """Returns a series for each name in SLACKS."""
    process, rows = Path(f"/proc/{cluster.running[SURVIVOR].pid}"), []
    print("second" + "".join(f"{name:>13}" for name in SLACKS), flush=True)
    began = time.monotonic()
    for number in range(1, count + 1):
        await asyncio.sleep(began + number * SAMPLE_SECONDS - time.monotonic())
        cluster.check_running()
        status = dict(line.split(":", 1) for line in (process / "status").read_text().splitlines())
        latencies = sorted(churn.latencies[cluster.ports[SURVIVOR]]) or [SAMPLE_SECONDS]
        churn.latencies.clear()
        rows.append([
            int(status["RssAnon"].split()[0]) * 1024 / 1e6, len((process / "maps").read_text().splitlines()),
            len(os.listdir(process / "fd")), int(status["Threads"]), *files_and_megabytes(cluster.data_of(SURVIVOR)),
            *files_and_megabytes(cluster.path("backup")), 1000 * latencies[len(latencies) * 99 // 100]])
        if number % max(1, count // 60) == 0:
            print(f"{number * SAMPLE_SECONDS:6}" + "".join(f"{value:13.0f}" for value in rows[-1]), flush=True)
    return dict(zip(SLACKS, zip(*rows)))


def compare_members(cluster):
    hashes = [entry["HashKV"] for entry in json.loads(cluster.ctl("endpoint hashkv -w json"))]
    if len({(each["header"]["revision"], each["hash"]) for each in hashes}) != 1:
        raise RuntimeError(f"the members differ: {hashes}")


def problems_of(series, churn):
    for name, slack in SLACKS.items():
        print(f"{name}: {', '.join(f'{level:.0f}' for level in levels(series[name]))}")
        if not levels_off(series[name], slack):
            yield f"{name} keeps growing"

    # A member that gets no traffic levels off too.
    print(", ".join(f"{name}: {count}" for name, count in sorted(churn.counts.items())))
    for name in (step.__name__ for step, *_ in churn.steps):
        done, failed = churn.counts[name], churn.counts[f"failed {name}"]
        if failed >= FAILED_SHARE_MAX * (done + failed):
            yield f"{name} failed {failed} of {done + failed} times"
    if not churn.counts["event"]:
        yield "no watch got an event"
    yield from churn.violations[:10]


async def soak(cluster, options):
    cluster.create()
    churn = Churn(list(cluster.ports.values()), cluster.tls_context(), options.seed)
    traffic = asyncio.create_task(churn.run())
    series, _ = await asyncio.gather(
        sample(cluster, churn, options.seconds // SAMPLE_SECONDS),
        Faults(cluster, options.seed).run(options.fault_every, options.seconds // options.fault_every))
    churn.is_over = True
    await traffic
    problems = list(problems_of(series, churn))
    cluster.retry(lambda: compare_members(cluster), READY_SECONDS, RETRY_SECONDS)

    # Retention would delete what the verification reads.
    for member in MEMBERS:
        cluster.kill(member, signal.SIGTERM, READY_SECONDS)
    cluster.run([cluster.program, "utl", "backup", "verify", cluster.backup])
    return problems


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--ours", default="bin/actor-etcd", help="the published program")
    parser.add_argument("--seconds", type=int, default=3600, help="short runs may end before the files level off")
    parser.add_argument("--fault-every", type=int, default=60, metavar="SECONDS")
    parser.add_argument("--seed", type=int, default=random.randrange(1 << 30), help="chooses the faults")
    options = parser.parse_args()
    if options.seconds < SAMPLES_MIN * SAMPLE_SECONDS:
        parser.error(f"--seconds must be at least {SAMPLES_MIN * SAMPLE_SECONDS}")
    if options.fault_every < 2 * AWAY_SECONDS:
        parser.error(f"--fault-every must be at least {2 * AWAY_SECONDS}")
    if not os.access(options.ours, os.X_OK):
        parser.error(f"{options.ours} is no program; run 'dotnet publish Host -c Release -o bin', or pass --ours")
    check_planted_series()
    print(f"seed {options.seed}")
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("terminated"))
    cluster = Cluster(os.path.abspath(options.ours))
    try:
        problems = asyncio.run(soak(cluster, options))
    except (RuntimeError, ChildProcessError, subprocess.TimeoutExpired) as failure:
        problems = [str(failure)]
    finally:
        cluster.end()
    if problems:
        sys.exit("\n".join(["FAILED:", *problems, f"the logs and the data are in {cluster.home}"]))
    shutil.rmtree(cluster.home)
    print("everything levels off")


if __name__ == "__main__":
    main()
