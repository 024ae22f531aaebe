"""The write gap, which is the longest time without an acknowledged put, when the leader stops."""
import signal
import statistics
import time

from local_cluster import encode
from open_loop import OpenLoop

REQUESTS_PER_SECOND = 100
READ_EVERY = 4  # Three puts, then a linearizable read.
PUTS_AFTER_EXIT = 20  # A trial ends once this many puts were sent and acknowledged after the leader's exit.
TRIAL_SECONDS = 15


def trial(cluster, how):
    """Returns the gap in ms, the number of failed requests, and the acknowledged keys."""
    time.sleep(1)  # Lets the member that started last connect to both peers.
    leader = cluster.leader()
    process, survivors = cluster.running[leader], [member for member in range(3) if member != leader]

    def key_of(number):
        return encode(f"failover/{process.pid}/{number}")

    def send(number):
        member = survivors[number // READ_EVERY % 2 ^ number % 2]  # Both members get puts and reads in turn.
        cluster.post(member, "kv/put" if number % READ_EVERY else "kv/range", {"key": key_of(number)})

    def acknowledged():
        return [request for request in list(load.requests) if request.number % READ_EVERY and request.succeeded]

    with OpenLoop(REQUESTS_PER_SECOND, send) as load:
        time.sleep(0.5)
        signalled = time.time()
        process.send_signal(how)
        process.wait(60)
        exited = time.time()
        while sum(put.due > exited for put in acknowledged()) < PUTS_AFTER_EXIT:
            if time.time() - exited > TRIAL_SECONDS:
                raise SystemExit(f"{cluster.server}: writes did not resume within {TRIAL_SECONDS} s")
            time.sleep(0.05)
        times = sorted([signalled - 0.5] + [put.finished for put in acknowledged()])
    cluster.start(leader)
    cluster.await_ready()
    gap = max(later - earlier for earlier, later in zip(times, times[1:]) if later > signalled)
    return gap * 1e3, load.failures(), {key_of(put.number) for put in acknowledged()}


def failover(contender):
    """The leader of three members stops under light load, five times for each signal. A lost put ends the run."""
    # Pre-vote is the default, except in etcd 3.4.
    with contender.cluster(3, ["--pre-vote=true"], client_tls=False) as cluster:
        for how in (signal.SIGKILL, signal.SIGTERM):
            gaps, failures, keys = zip(*(trial(cluster, how) for _ in range(contender.scaled(5))))
            for member in range(3):
                stored = cluster.retry(lambda: cluster.post(member, "kv/range", {"key": encode("failover/"), "range_end": encode("failover0")}))
                if lost := set().union(*keys) - {pair["key"] for pair in stored.get("kvs", [])}:
                    raise SystemExit(f"{contender.server}: m{member} lacks {len(lost)} acknowledged puts")
            title = f"The leader gets {how.name}"
            yield title, "Median write gap, ms", statistics.median(gaps)
            yield title, "Worst write gap, ms", max(gaps)
            yield title, "Failed requests per trial", statistics.mean(failures)
