"""How bulk work delays puts. Peers use mutual TLS, and the puts go to the leader's JSON gateway in clear text. Needs etcd 3.5 or later."""
import datetime
import json
import os
import random
import time

from cases.scale import seconds_to_start
from local_cluster import encode
from open_loop import OpenLoop

KEY_BYTES, VALUE_BYTES, TXN_PUTS = 60, 4096, 50
SHAPE = f"--key-size {KEY_BYTES} --val-size {VALUE_BYTES}"

# A member logs only the end of a checkpoint. It writes before that, and deletes WAL files after it.
SECONDS_BEFORE_CHECKPOINT, SECONDS_AFTER_CHECKPOINT = 0.3, 0.1


def puts(cluster, keys, per_second=150, value_bytes=VALUE_BYTES):
    leader, value = cluster.leader(), encode("v" * value_bytes)
    return OpenLoop(per_second, lambda _: cluster.post(
        leader, "kv/put", {"key": encode(str(random.randrange(keys)).zfill(KEY_BYTES)), "value": value}, timeout=30))


def fill(cluster, keys):
    cluster.bench(f"txn {SHAPE} --conns 4 --clients 16 --txn-ops {TXN_PUTS} --total {keys // TXN_PUTS} --key-space-size {keys} --sequential-keys")

    # About two thirds of the oldest twentieth become garbage, so that a compaction has records to move.
    cluster.bench(f"put {SHAPE} --conns 4 --clients 200 --key-space-size {keys // 20} --total {keys // 20}")
    os.sync()


def title_of(keys):
    return f"{keys:,} keys of 4 KB ({keys * VALUE_BYTES / 1e9:.1f} GB)"


def join(contender):
    """One member with 1 GB of values restarts, and a second one joins. etcd needs six times that on disk."""
    keys = contender.scaled(244) * 1000
    title = title_of(keys)

    # etcd takes its snapshots by the count of entries, and without one it would send a new member the whole log.
    with contender.cluster(1, ["--snapshot-count=10000"], client_tls=False) as cluster:
        fill(cluster, keys)
        cluster.kill(0)
        files = [os.path.join(folder, name) for folder, _, names in os.walk(cluster.path("m0")) for name in names]
        yield title, "On disk, GB", sum(map(os.path.getsize, files)) / 1e9
        for path in files:
            with open(path, "rb") as file:
                os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
        yield title, "Restart after SIGKILL with an empty page cache, s", seconds_to_start(cluster)
        yield title, "Anonymous memory after it, MB", cluster.resident_mb("RssAnon")

        added = cluster.retry(lambda: cluster.ctl(f"member add m1 --learner --peer-urls={cluster.peer_urls[1]}")).split()[1]
        with puts(cluster, keys) as load:
            began = time.monotonic()
            cluster.start(1, size=2, state="existing")
            cluster.retry(lambda: cluster.post(0, "cluster/member/promote", {"ID": str(int(added, 16))}, timeout=60), seconds=3600)
            cluster.await_ready([1])
            seconds = time.monotonic() - began
        title = "A second member joins"
        yield title, "Until it votes and serves, s", seconds
        yield title, "p99 of puts meanwhile, ms", load.p99_ms()
        yield title, "Failed puts", load.failures()


def checkpoint(contender):
    """40 s of puts that cause a checkpoint of about 32 MiB every 10 s."""
    with contender.cluster(flags=["--snapshot-count=2000", "--log-level=info"], client_tls=False) as cluster:
        with puts(cluster, 10_000, per_second=200, value_bytes=16_000) as load:
            warm = time.time() + 2
            time.sleep(3 + contender.scaled(40))
        logged = [datetime.datetime.strptime(json.loads(line)["ts"], "%Y-%m-%dT%H:%M:%S.%f%z").timestamp()
                  for member in cluster.running for line in cluster.log(f"m{member}").splitlines() if "saved snapshot" in line]
    ends = [end for end in logged if end > warm]

    def is_in_checkpoint(due):
        return any(end - SECONDS_BEFORE_CHECKPOINT < due < end + SECONDS_AFTER_CHECKPOINT for end in ends)

    title = "200 puts of 16 KB a second"
    yield title, "Checkpoints of all members", len(ends)
    yield title, "p99 during them, ms", load.p99_ms(is_in_checkpoint)
    yield title, "p99 between them, ms", load.p99_ms(lambda due: due > warm and not is_in_checkpoint(due))
    yield title, "Failed puts", load.failures()


def maintenance(contender):
    """A compaction and a snapshot of 0.5 GB of values. etcd needs twelve times that on disk."""
    keys = contender.scaled(122) * 1000
    title, failures = title_of(keys), 0
    with contender.cluster(client_tls=False) as cluster:
        fill(cluster, keys)
        leader = cluster.leader()
        revision = cluster.statuses()[leader]["header"]["revision"]
        for what, command in (("compaction", f"compact {revision} --physical"), ("snapshot", "snapshot save snapshot.db")):
            with puts(cluster, keys) as load:
                began = time.monotonic()
                cluster.ctl(f"{command} --command-timeout 1h", [leader])
                seconds = time.monotonic() - began

                # Segments are rewritten after a compaction has returned.
                time.sleep(contender.scaled(5) if what == "compaction" else 0)
            failures += load.failures()
            yield title, f"Duration of a {what}, s", seconds
            yield title, f"p99 of puts with that {what}, ms", load.p99_ms()
        yield title, "Failed puts", failures
