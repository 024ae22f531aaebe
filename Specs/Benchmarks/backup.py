#!/usr/bin/env python3
"""Measures continuous backup against its goals, with a directory and with an S3 server on loopback.

Prints a Markdown table. Values are random and compress by half. Data goes to TMPDIR.
"""
import argparse
import base64
import contextlib
import itertools
import json
import os
import random
import re
import shutil
import signal
import socket
import statistics
import subprocess
import tempfile
import threading
import time

from local_cluster import LocalCluster, encode, free_ports, program

# The usual value of an option, and that of --quick.
SIZES = {
    "trials": (3, 1, "times that the cluster is destroyed under load, for each target"),
    "total": (200_000, 2000, "puts of a throughput run, from 1,000 clients to 3 members"),
    "rounds": (3, 1, "throughput runs for each target, of which the median is shown"),
    "idle": (10, 1, "seconds for which an idle cluster is observed"),
    "keys": (1_000_000, 2000, "keys of 8+256 bytes to restore"),
    "megabytes": (1000, 1, "data to recover, in values of 1,000 bytes; needs twelve times that on disk"),
}
PUT = "put --conns 100 --clients 1000 --random-values --sequential-keys"
ENDLESS_PUT = ("put --conns 10 --clients 100 --val-size 256 --random-values --key-space-size 100000 "
               "--total 100000000 --rate 5000")
S3_USER, S3_SECRET = "benchmark", "benchmark-secret"


class Bench:
    """Gives each cluster a new backup."""

    def __init__(self, options, home, s3_port):
        self.options, self.home, self._s3_port, self._runs = options, home, s3_port, itertools.count()
        self.key = []
        if options.encrypt:
            self.key = ["--backup-key-file", f"{home}/key"]
            with open(f"{home}/key", "wb") as file:
                file.write(base64.b64encode(os.urandom(32)))

    @contextlib.contextmanager
    def cluster(self, target, members=3):
        """Yields a cluster that serves, and the arguments that name its backup to a tool."""
        run = next(self._runs)
        url = {"none": None, "dir": f"file://{self.home}/dir/{run}",
               "s3": f"s3://bucket/{run}?endpoint=http://127.0.0.1:{self._s3_port}&region=us-east-1"}[target]
        with self.stopped_cluster(self.options.ours) as cluster:
            for member in range(members):
                cluster.start(member, size=members, flags=["--backup-url", url, *self.key] if url else [])
            cluster.await_ready()
            yield cluster, [url, *self.key]

    def stopped_cluster(self, server):
        flags = ["--log-level=error", f"--quota-backend-bytes={8 << 30}"]
        return LocalCluster(server, self.options.ours, flags, client_tls=False, peer_tls=False)


def metric(cluster, name):
    """The sum over the members."""
    pages = (cluster.get(member, "/metrics") for member in cluster.running)
    return int(sum(float(re.search(rf"^{name} (\S+)", page, re.MULTILINE)[1]) for page in pages))


def field_of(cluster, arguments, name):
    printed = cluster.run([*cluster.command("ctl", "-w fields --command-timeout=60s", None), *arguments])
    return int(re.search(rf'"{name}" : (\d+)', printed)[1])


def await_backup(cluster):
    revision = field_of(cluster, ["get", "none"], "Revision")

    def check():
        if metric(cluster, "actor_etcd_backup_revision") < revision:
            raise RuntimeError(f"the backup has not reached revision {revision}")

    cluster.retry(check)


def restore_of_newest(cluster, backup):
    """A leader change during the first upload can leave a second, empty timeline."""
    listed = json.loads(cluster.run([cluster.tools, "utl", "backup", "list", *backup, "-w", "json"]))
    return ["utl", "backup", "restore", *backup, "--timeline", listed["timelines"][0]["id"]]


def stop(cluster):
    """At once, so that no member can upload anything after another's end."""
    for process in cluster.running.values():
        process.kill()
    for member in list(cluster.running):
        cluster.kill(member)


def seconds_lost(bench, target):
    """Beside the load, one client notes when each of its writes was acknowledged, and at which revision."""
    acknowledged, has_written, is_over = [], threading.Event(), threading.Event()

    def write():
        while not is_over.wait(0.01):
            with contextlib.suppress(RuntimeError):
                response = cluster.post(0, "kv/put", {"key": encode("note"), "value": encode("x")})
                acknowledged.append((int(response["header"]["revision"]), time.monotonic()))
                has_written.set()

    with bench.cluster(target) as (cluster, backup), contextlib.ExitStack() as clients:
        await_backup(cluster)
        quiet = {"stdout": subprocess.DEVNULL, "stderr": subprocess.DEVNULL}
        load = clients.enter_context(subprocess.Popen(cluster.command("bench", ENDLESS_PUT, None), **quiet))
        clients.callback(load.kill)
        writer = threading.Thread(target=write)
        writer.start()
        clients.callback(writer.join)
        clients.callback(is_over.set)
        if not has_written.wait(120):
            raise SystemExit("no write was acknowledged")

        # At a random phase of the uploads.
        time.sleep(3 + random.random())
        stop(cluster)
        clients.close()
        command = [cluster.tools, *restore_of_newest(cluster, backup), "--data-dir=restored"]
        printed = cluster.run(command, with_stderr=True)
    restored = int(re.search(r"^restored .* revision (\d+) at ", printed, re.MULTILINE)[1])

    # From the last acknowledgement that survived to the last one at all, which errs on the long side.
    kept = max((at for revision, at in acknowledged if revision <= restored), default=acknowledged[0][1])
    return acknowledged[-1][1] - kept


def loss(bench):
    trials = bench.options.trials
    for target in bench.options.targets:
        worst = max(seconds_lost(bench, target) for _ in range(trials))
        yield f"Seconds of acknowledged writes lost, worst of {trials}", target, f"{worst:.2f}", "at most 2"


def throughput(bench):
    targets, total = bench.options.targets, bench.options.total
    rates, gaps = {target: [] for target in ("none", *targets)}, dict.fromkeys(targets, 0)
    for _, target in itertools.product(range(bench.options.rounds), rates):
        with bench.cluster(target) as (cluster, _):
            result = cluster.bench(
                f"{PUT} --val-size 256 --total {total} --warmup {total // 5} --key-space-size 100000")
            rates[target].append(result["requests_per_second"])

            # Throughput that was bought with a gap would not count.
            if target != "none":
                await_backup(cluster)
                gaps[target] = max(gaps[target], metric(cluster, "actor_etcd_backup_gaps_total"))
    title, without = "Puts per second, 3 members, 1,000 clients", statistics.median_low(rates["none"])
    yield title, "none", f"{without:.0f}", ""
    for target in targets:
        rate = statistics.median_low(rates[target])
        yield title, target, f"{rate:.0f}", ""
        yield "Share of the put throughput lost, %", target, f"{100 * (without - rate) / without:.1f}", "at most 10"
        yield "Gaps in the backup under that load", target, gaps[target], 0


def idle(bench):
    for target in bench.options.targets:
        with bench.cluster(target) as (cluster, _):
            cluster.ctl("put key value --command-timeout=60s")
            await_backup(cluster)

            # The followers look at the archive once after an election.
            time.sleep(4)
            before = metric(cluster, "actor_etcd_backup_requests_total")
            time.sleep(bench.options.idle)
            requests = metric(cluster, "actor_etcd_backup_requests_total") - before
        yield f"Requests to the target in {bench.options.idle} idle seconds", target, requests, 0


def timed_restore(bench, tool, target, server, command):
    keys = bench.options.keys
    with bench.stopped_cluster(server) as cluster:
        os.sync()
        began = time.monotonic()
        cluster.run([*command, *cluster.identity(0, size=1)])
        restored = time.monotonic() - began
        cluster.start(0, size=1)
        cluster.await_ready()
        served = time.monotonic() - began
        if (found := field_of(cluster, ["get", "", "--prefix", "--count-only"], "Count")) != keys:
            raise SystemExit(f"{tool} restored {found} keys")
    goal = "" if target == "file" else "at most etcd's"
    yield f"Seconds to restore {keys} keys, {tool}", target, f"{restored:.2f}", goal
    yield f"Seconds until they are served, {tool}", target, f"{served:.2f}", ""


def restore(bench):
    options, snapshot = bench.options, f"{bench.home}/snapshot.db"
    for target in options.targets:
        with bench.cluster(target, members=1) as (cluster, backup):
            cluster.bench(f"{PUT} --val-size 256 --total {options.keys} --key-space-size {options.keys}")
            await_backup(cluster)
            if not os.path.exists(snapshot):
                cluster.run([*cluster.command("ctl", "snapshot save", None), snapshot])
        command = [options.ours, "utl", "backup", "restore", *backup]
        yield from timed_restore(bench, "ActorEtcd", target, options.ours, command)
    command = ["env", "ETCDCTL_API=3", options.etcdctl, "snapshot", "restore", snapshot]
    yield from timed_restore(bench, "etcd", "file", options.etcd, command)


def recover(bench):
    """Choosing among sources, against restoring one."""
    target, megabytes = bench.options.targets[0], bench.options.megabytes
    with bench.cluster(target) as (cluster, backup):
        cluster.bench(f"{PUT} --val-size 1000 --total {megabytes * 1000} --key-space-size {megabytes * 1000}")
        await_backup(cluster)
        stop(cluster)
        from_one = ["recover", "--yes", "--from", "m0"]
        for what, goal, arguments in (
                ("restore of a directory", "", ["utl", "snapshot", "restore", "m0"]),
                ("restore of the backup", "", restore_of_newest(cluster, backup)),
                ("recover from a directory", "a little more", from_one),
                ("recover from two and the backup", "a little more", [*from_one, "--from", "m1", "--from", *backup])):
            os.sync()
            began = time.monotonic()
            cluster.run([cluster.tools, *arguments, "--data-dir=recovered"])
            yield f"Seconds for {megabytes} MB, {what}", target, f"{time.monotonic() - began:.2f}", goal
            shutil.rmtree(cluster.path("recovered"))


CASES = loss, throughput, idle, restore, recover


@contextlib.contextmanager
def s3_server(rclone, home):
    """Yields its port. With an explicit endpoint and credentials, the SDK contacts nothing else."""
    for name in [name for name in os.environ if name.startswith("AWS_")]:
        del os.environ[name]
    os.environ.update(AWS_ACCESS_KEY_ID=S3_USER, AWS_SECRET_ACCESS_KEY=S3_SECRET, AWS_EC2_METADATA_DISABLED="true")
    os.makedirs(f"{home}/s3/bucket")
    port = free_ports(1)[0]
    command = [rclone, "serve", "s3", "s3", f"--addr=127.0.0.1:{port}", f"--auth-key={S3_USER},{S3_SECRET}",
               "--config=/dev/null", "--cache-dir=rclone"]
    with open(f"{home}/s3.log", "w+") as log, subprocess.Popen(command, cwd=home, stdout=log, stderr=log) as server:
        try:
            deadline = time.monotonic() + 120
            while not is_listening(port):
                if server.poll() is not None or time.monotonic() > deadline:
                    log.seek(0)
                    raise SystemExit(f"the S3 server did not start: {log.read()[-2000:]}")
                time.sleep(0.1)
            yield port
        finally:
            server.kill()


def is_listening(port):
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


def parse_options():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--quick", action="store_true", help="a small load, which shows only that it works")
    parser.add_argument("--only", default=".", metavar="REGEX", help=f"of {', '.join(case.__name__ for case in CASES)}")
    parser.add_argument("--targets", nargs="+", choices=("dir", "s3"), default=["dir", "s3"])
    for name, (usual, _, meaning) in SIZES.items():
        parser.add_argument(f"--{name}", type=int, help=f"{meaning} ({usual})")
    parser.add_argument("--encrypt", action="store_true", help="with a key file")
    parser.add_argument("--ours", type=program, default="bin/actor-etcd", help="a published actor-etcd (%(default)s)")
    parser.add_argument("--etcd", type=program, default="etcd", help="the etcd to compare with")
    parser.add_argument("--etcdctl", type=program, default="etcdctl", help="the tool that restores its snapshots")
    parser.add_argument("--rclone", type=program, help="the S3 server (rclone)")
    options = parser.parse_args()
    options.rclone = options.rclone or shutil.which("rclone")
    if "s3" in options.targets and not options.rclone:
        parser.error("the target s3 needs rclone; install it, or pass --rclone or '--targets dir'")
    for name, (usual, quick, _) in SIZES.items():
        if getattr(options, name) is None:
            setattr(options, name, quick if options.quick else usual)
    return options


def main():
    options = parse_options()
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    with tempfile.TemporaryDirectory(prefix="actor-etcd-backup-") as home, contextlib.ExitStack() as stack:
        s3_port = stack.enter_context(s3_server(options.rclone, home)) if "s3" in options.targets else None
        bench = Bench(options, home, s3_port)
        print("| Case | Target | Result | Goal |\n|---|---|---:|---|")
        for case in CASES:
            for row in case(bench) if re.search(options.only, case.__name__) else ():
                print(f"| {' | '.join(map(str, row))} |", flush=True)


if __name__ == "__main__":
    main()
