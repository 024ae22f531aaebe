"""One member with no data, and with many keys, watchers or leases. Clients use clear text."""
import math
import time

from cases.loads import MANY
from local_cluster import encode


def seconds_to_start(cluster):
    """Kills the member if it runs, and measures from its start until it acknowledges a put."""
    if cluster.running:
        cluster.kill(0)
    began = time.monotonic()
    cluster.start(0, size=1)
    cluster.retry(lambda: cluster.post(0, "kv/put", {"key": encode("started")}), seconds=3600, pause=0.005)
    return time.monotonic() - began


def start(contender):
    """One member starts on an empty data directory."""
    title = "Start of one empty member"
    with contender.cluster(0, client_tls=False) as cluster:
        yield title, "Until the first put, ms", seconds_to_start(cluster) * 1e3
        yield title, "CPU time, ms", cluster.cpu_seconds() * 1e3


def keys(contender):
    """One member with a million keys of 256 bytes."""
    batches = contender.scaled(10_000)
    title, shape = f"{batches * 100:,} keys of 256 bytes", f"--key-space-size {batches * 100} --val-size 256"
    with contender.cluster(1, client_tls=False) as cluster:
        cluster.bench(f"txn {shape} --conns 10 --clients 100 --txn-ops 100 --total {batches} --sequential-keys")
        yield title, "Anonymous memory, MB", cluster.resident_mb("RssAnon")
        yield title, "Restart after SIGKILL, s", seconds_to_start(cluster)
        for what, command in (("Reads/s", "range"), ("Puts/s", "put")):
            yield title, what, cluster.bench(f"{command} {shape} {MANY} --total {contender.scaled(100_000)}")["requests_per_second"]


def burst(contender):
    """One member with a million small keys receives 1,000 values of 500 KB from 200 clients, and is then idle."""
    batches, puts, seconds = map(contender.scaled, (10_000, 1000, 60))
    title = f"{puts:,} puts of 500 KB beside {batches * 100:,} keys"
    with contender.cluster(1, client_tls=False) as cluster:
        cluster.bench(f"txn --key-space-size {batches * 100} --val-size 256 --conns 10 --clients 100 --txn-ops 100 --total {batches} --sequential-keys")
        yield title, "Anonymous memory before, MB", cluster.resident_mb("RssAnon")
        yield title, "Puts/s", cluster.bench(f"put --conns 50 --clients 200 --val-size 500000 --total {puts}")["requests_per_second"]
        yield title, "Anonymous memory after, MB", cluster.resident_mb("RssAnon")
        time.sleep(seconds)
        yield title, f"Anonymous memory {seconds} s later, MB", cluster.resident_mb("RssAnon")


def watchers(contender):
    """One member with 10,000 watchers."""
    streams = contender.scaled(100)
    count = streams * 100
    for where, shape, puts in (("one key", "", 100), ("a key each", f"--key-space-size {count}", 5 * count),
                               ("one prefix", f"--key-space-size {count} --prefix", 100)):
        title = f"{count:,} watchers on {where}"
        with contender.cluster(1, client_tls=False) as cluster:
            result = cluster.bench(f"watch {shape} --conns 100 --clients 100 --streams {streams} --watch-per-stream 100 --val-size 256 --total {puts}")
            if result["events_missing"]:
                raise SystemExit(f"{contender.server}: {result['events_missing']} events are missing")
            yield title, "Events/s", result["events_per_second"]
            yield title, "Peak resident memory, MB", cluster.resident_mb("VmHWM")


def leases(contender):
    """One member with 100,000 leases."""
    count = contender.scaled(100_000)
    title = f"{count:,} leases"
    with contender.cluster(1, client_tls=False) as cluster:
        for what, command in (("Grants/s", "lease-grant"), ("Keep-alives/s", "lease --existing")):
            yield title, what, cluster.bench(f"{command} {MANY} --total {count}")["requests_per_second"]
        yield title, "Anonymous memory, MB", cluster.resident_mb("RssAnon")
        yield title, "Restart after SIGKILL, s", seconds_to_start(cluster)


def expiry(contender):
    """One member with 100,000 leases of 60 s, which are renewed every 20 s for a minute, and then expire."""
    count, ttl = contender.scaled(100_000), 60
    pace = f"--conns 4 --clients 200 --rate {math.ceil(3 * count / ttl)}"
    with contender.cluster(1, client_tls=False) as cluster:
        def index():
            return int(cluster.post(0, "maintenance/status", {}, timeout=60)["raftIndex"])

        def renew():
            cluster.bench(f"lease --existing {pace} --total {3 * count}")

        def expire():
            time.sleep(ttl)
            while cluster.post(0, "lease/leases", {}, timeout=60).get("leases"):
                time.sleep(1)

        cluster.bench(f"lease-grant --ttl {ttl} {pace} --total {count}")
        for title, work in ((f"{count:,} leases, renewed", renew), (f"{count:,} leases, expiring", expire)):
            before = index()
            yield title, "CPU time, s", cluster.cpu_seconds_of(work)[0]
            yield title, "Log entries", index() - before
            yield title, "Peak resident memory, MB", cluster.resident_mb("VmHWM")
