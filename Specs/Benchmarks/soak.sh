#!/usr/bin/env bash
# Puts, watches, reads, runs transactions and keeps leases alive on one server for a long time, with a compaction every ten seconds.
# Prints figures for each minute, and compares the last minute with the fifth. Latencies also vary with the machine, so at the end
# a fresh server gets the same load beside the old one, for five minutes more.
# Exits with 1 if the old server has grown or is slower, or a watcher missed an event.
# Usage: soak.sh [seconds] [puts per second] [binary]; without a binary it publishes one to bin/.
set -euo pipefail
cd "$(dirname "$0")/../.."
seconds=${1:-600}
rate=${2:-2000}
binary=${3:-bin/actor-etcd}
[ $# -ge 3 ] || dotnet publish Host -c Release -o bin --nologo -v quiet

exec python3 - "$binary" "$seconds" "$rate" <<'PYTHON'
import contextlib, json, os, socket, statistics, subprocess, sys, tempfile, time, urllib.request

binary, seconds, rate = sys.argv[1], int(sys.argv[2]), int(sys.argv[3])
SAMPLE_SECONDS, COMPACT_SECONDS, KEPT_REVISIONS = 0.5, 10, 1000
STREAMS, WATCHERS = 50, 20
MINUTE = 60
# Other keys than the watched ones, whose events are counted.
KEY_BYTES = 16
# Other load per second, besides the puts. Each one-minute load starts when the previous one has finished.
OTHERS = {
    "range": (2000, ["--clients", "50", "--consistency", "l"]),
    "txn": (200, ["--clients", "10", "--txn-ops", "10"]),
    "lease": (500, ["--clients", "50"]),
}
# The tolerated degradation. Garbage collection timing is not controlled, and tail latencies vary the most.
RATE_SLACK, MEMORY_SLACK, LATENCY_SLACK = 1.02, 1.10, 1.25
P99 = [f"p99 {name}" for name in OTHERS]
COLUMNS = ["request/s", "cpu %", "RSS MB", "anon MB", *P99]


def free_port():
    with socket.socket() as s:
        s.bind(("127.0.0.1", 0))
        return s.getsockname()[1]


def post(port, path, body):
    request = urllib.request.Request(f"http://127.0.0.1:{port}{path}", json.dumps(body).encode())
    with urllib.request.urlopen(request, timeout=30) as response:
        return json.load(response)


class Server:
    """A server under its loads. All its processes end with the stack."""

    def __init__(self, name, stack, minutes):
        self.name, self._stack, self._port = name, stack, free_port()
        data = stack.enter_context(tempfile.TemporaryDirectory(prefix="actor-etcd-soak-"))
        url, peer_url = f"http://127.0.0.1:{self._port}", f"http://127.0.0.1:{free_port()}"
        self._pid = self._start(
            "--data-dir", data, "--listen-client-urls", url, "--advertise-client-urls", url, "--listen-peer-urls", peer_url,
            "--initial-advertise-peer-urls", peer_url, "--initial-cluster", f"default={peer_url}", "--log-level", "error").pid
        if self._start("bench", "ready", "--endpoints", url).wait() != 0:
            raise RuntimeError(f"the {name} server did not become ready")
        # Each minute is sampled after its loads have finished.
        self._watch = self._bench("watch", rate, minutes * (MINUTE + 1), "--clients", "50", "--streams", str(STREAMS), "--watch-per-stream", str(WATCHERS))
        self._compacted = time.monotonic()

    def begin_minute(self):
        self._loads = [self._bench(name, each, MINUTE, "--key-size", str(KEY_BYTES), *more) for name, (each, more) in OTHERS.items()]
        self._before, self._memory = self._counts(), []

    def sample(self):
        """True while the loads of the minute run."""
        with open(f"/proc/{self._pid}/status") as status:
            fields = dict(line.split(":", 1) for line in status)
        self._memory.append([int(fields[name].split()[0]) / 1024 for name in ("VmRSS", "RssAnon")])
        if time.monotonic() - self._compacted >= COMPACT_SECONDS:
            self._compacted = time.monotonic()
            if (revision := self._revision()) > KEPT_REVISIONS:
                post(self._port, "/v3/kv/compaction", {"revision": str(revision - KEPT_REVISIONS)})
        return any(load.poll() is None for load in self._loads)

    def end_minute(self):
        """The minute's figures by column; of memory the most."""
        results = dict(zip(OTHERS, map(result_of, self._loads)))
        took, busy, revisions = (after - before for after, before in zip(self._counts(), self._before))
        requests = (revisions - results["txn"]["requests"]) / took + sum(result["requests_per_second"] for result in results.values())
        tails = [result["latency_ms_p99"] for result in results.values()]
        return dict(zip(COLUMNS, [requests, 100 * busy / took, *map(max, zip(*self._memory)), *tails]))

    def saw_all_events(self):
        result = result_of(self._watch)
        print(f"watchers of the {self.name} server saw {result['events']} events and missed {result['events_missing']}")
        return result["events_missing"] == 0

    def _counts(self):
        with open(f"/proc/{self._pid}/stat") as stat:
            user, system = stat.read().rsplit(")", 1)[1].split()[11:13]
        return time.monotonic(), (int(user) + int(system)) / os.sysconf("SC_CLK_TCK"), self._revision()

    def _revision(self):
        return int(post(self._port, "/v3/kv/range", {"key": "eA==", "serializable": True})["header"]["revision"])

    def _bench(self, name, per_second, duration, *arguments):
        return self._start("bench", name, "--endpoints", f"127.0.0.1:{self._port}", "--conns", "10", "--key-space-size", "2000",
                           "--val-size", "256", "--rate", str(per_second), "--total", str(per_second * duration), "--json", *arguments)

    def _start(self, *arguments):
        process = self._stack.enter_context(subprocess.Popen([binary, *arguments], stdout=subprocess.PIPE, text=True))
        self._stack.callback(process.kill)
        return process


def result_of(load):
    output = load.communicate()[0]
    if load.returncode != 0:
        raise RuntimeError(f"bench {load.args[2]} failed: {output}")
    return json.loads(output)


def run_minute(number, *servers):
    for server in servers:
        server.begin_minute()
    while any([server.sample() for server in servers]):
        time.sleep(SAMPLE_SECONDS)
    figures = [server.end_minute() for server in servers]
    for server, row in zip(servers, figures):
        print(f"{number:6} {server.name:>6}" + "".join(f"{row[column]:11.2f}" for column in COLUMNS), flush=True)
    return figures


def holds(what, before, after, is_good):
    print(f"{what}: {before:.2f}, {after:.2f}: {'steady' if is_good else 'WORSE'}")
    return is_good


def judge(alone, beside):
    early = len(beside)
    before, after = alone[early - 1]["request/s"], alone[-1]["request/s"]
    yield holds(f"requests a second in minute {early} and in the last", before, after, after * RATE_SLACK >= before)
    # Memory varies with full collections, and a single minute may have none.
    # The kernel may reclaim mapped files, which would hide a leak in the resident size.
    for column in ("RSS MB", "anon MB"):
        before, after = (max(row[column] for row in rows) for rows in (alone[:early], alone[-early:]))
        what = f"most {column} in the first {early} minutes and in the last {early}"
        yield holds(what, before, after, after <= before * MEMORY_SLACK)
    for column in P99:
        old, fresh = (statistics.median(row[column] for row in rows) for rows in zip(*beside))
        yield holds(f"{column} of the fresh server and of the old one beside it", fresh, old, old <= fresh * LATENCY_SLACK)


def main():
    minutes = seconds // MINUTE
    early = min(5, minutes // 2)
    if early == 0:
        print(f"{seconds} s have no two minutes to compare: take {10 * MINUTE} s or more")
        return 2
    with contextlib.ExitStack() as stack:
        old = Server("old", stack, minutes + early)
        print("minute server" + "".join(f"{column:>11}" for column in COLUMNS) + " (ms)", flush=True)
        alone = [run_minute(number + 1, old)[0] for number in range(minutes)]
        fresh = Server("fresh", stack, early)
        beside = [run_minute(minutes + number + 1, old, fresh) for number in range(early)]
        return 0 if all([*judge(alone, beside), old.saw_all_events(), fresh.saw_all_events()]) else 1


sys.exit(main())
PYTHON
