"""How well a member that is far behind uses a distant link. A learner joins one voter, so the link carries nothing else."""
import base64
import os
import sys
import time

from local_cluster import encode
from network import Link
from open_loop import OpenLoop

ROUND_TRIP = 0.08
MEGABITS = (10, 100)

# More than --snapshot-count, or both servers would send the log instead of a snapshot.
KEYS = 12_000
PUTS_PER_SECOND = 100
STORE_SECONDS, WRITE_SHARE = 20, 0.25
DEADLINE_SECONDS = 300


def applied(cluster, member):
    return int(cluster.post(member, "maintenance/status", {}).get("raftAppliedIndex", 0))


def require_level(cluster):
    if applied(cluster, 1) < applied(cluster, 0) - PUTS_PER_SECOND / 2:
        raise RuntimeError("the learner is still behind")


def becomes_level(cluster):
    """Only the other server may miss the deadline: etcd 3.7.1 does so at both speeds."""
    try:
        cluster.retry(lambda: require_level(cluster), seconds=DEADLINE_SECONDS)
    except RuntimeError:
        is_ours = cluster.server == cluster.tools
        if is_ours:
            raise
        print(f"the learner is not level after {DEADLINE_SECONDS} s", file=sys.stderr)
        return False
    return True


def catch_up(contender):
    """A learner joins over 10 and 100 Mbit/s with a round trip of 80 ms, while puts use a quarter of that link."""
    for megabits in MEGABITS:
        link = Link(ROUND_TRIP, bytes_per_second=megabits * 1e6 / 8)
        value_bytes = contender.scaled(STORE_SECONDS * link.bytes_per_second / KEYS)
        put_bytes = int(WRITE_SHARE * link.bytes_per_second / PUTS_PER_SECOND)
        value = base64.b64encode(os.urandom(put_bytes)).decode()
        with contender.cluster(1, ["--snapshot-count=10000"], client_tls=False, link=link) as cluster:
            cluster.bench(f"put --val-size {value_bytes} --conns 4 --clients 50 --total {KEYS} "
                          f"--key-space-size {KEYS} --sequential-keys")
            cluster.retry(lambda: cluster.ctl(f"member add m1 --learner --peer-urls={cluster.peer_urls[1]}"))
            with OpenLoop(PUTS_PER_SECOND, lambda number: cluster.post(
                    0, "kv/put", {"key": encode(f"new/{number}"), "value": value}, timeout=30)) as load:
                began = time.monotonic()
                cluster.start(1, size=2, state="existing")
                is_level = becomes_level(cluster)
                seconds, sent, written = time.monotonic() - began, link.sent_to[1], len(load.requests) * put_bytes

        title = f"{KEYS * value_bytes / 1e6:.0f} MB over {megabits} Mbit/s"
        yield title, "Until it is level, s", seconds if is_level else None
        yield title, "Use of the link, %", 100 * sent / seconds / link.bytes_per_second
        yield title, "Bytes sent for each byte of the store and the new writes", sent / (KEYS * value_bytes + written)
        yield title, "p99 of puts, ms", load.p99_ms()
        yield title, "Failed puts", load.failures()
