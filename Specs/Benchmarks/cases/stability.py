"""Elections and lost leases in a cluster that is strained, but has no fault."""
import contextlib
import random
import signal
import threading
import time
from concurrent.futures import ThreadPoolExecutor

from cases.loads import MANY, SMALL_PUTS
from local_cluster import encode
from network import Link

FLAGS = ["--pre-vote=true", "--auto-compaction-mode=periodic", "--auto-compaction-retention=10s"]
LEASES = 9
TTL_SECONDS = 5
QUOTA_PERIOD = 0.1  # Linux's default.


def keep_lease(cluster, member, ended):
    """Renews at a third of the TTL, and tries the next member after a failure. Returns how many leases were lost."""
    def call(path, body):
        nonlocal member
        response = {}
        with contextlib.suppress(RuntimeError, ValueError):  # A stream may end with a second JSON value.
            response = cluster.post(member, path, body, timeout=2)
        if "ID" not in (result := response.get("result", response)):
            member = (member + 1) % 3
            raise RuntimeError(f"{path} failed: {response}")
        return result

    lost, lease = 0, None
    while not ended.is_set():
        lease = lease or cluster.retry(lambda: call("lease/grant", {"TTL": TTL_SECONDS}))["ID"]
        ended.wait(TTL_SECONDS / 3)
        if int(cluster.retry(lambda: call("lease/keepalive", {"ID": lease})).get("TTL", 0)) <= 0:
            lost, lease = lost + 1, None
    return lost


def write_lightly(cluster, member, ended):
    while not ended.wait(0.1):
        with contextlib.suppress(RuntimeError):
            cluster.post(member, "kv/put", {"key": encode("k")})


def saturate(cluster, member, ended):
    while not ended.is_set():
        with contextlib.suppress(RuntimeError):  # An overloaded member may refuse requests.
            cluster.bench(f"{SMALL_PUTS} {MANY} --total 30000", [member])


def throttle(cluster, member, ended):
    """Calm seconds alternate with bursts, in which the member uses up its quota early and sometimes overdraws it."""
    chance, process = random.Random(member), cluster.running[member]
    while not ended.wait(chance.uniform(0, 6)):
        for _ in range(chance.randint(5, 50)):
            running = chance.uniform(0.1, 0.4) * QUOTA_PERIOD
            periods, = chance.choices((1, 2, 3), weights=(90, 8, 2))
            ended.wait(running)
            process.send_signal(signal.SIGSTOP)
            ended.wait(periods * QUOTA_PERIOD - running)
            process.send_signal(signal.SIGCONT)


def term_and_revision(cluster):
    statuses = cluster.retry(cluster.statuses).values()
    return max(status["raftTerm"] for status in statuses), max(status["header"]["revision"] for status in statuses)


def observe(contender, title, strains, link=None):
    seconds, ended = contender.scaled(contender.options.seconds), threading.Event()
    with contender.cluster(3, FLAGS, client_tls=False, link=link) as cluster:
        first_term, first_revision = term_and_revision(cluster)
        with ThreadPoolExecutor(LEASES + 3 * len(strains)) as pool:
            try:
                leases = [pool.submit(keep_lease, cluster, number % 3, ended) for number in range(LEASES)]
                others = [pool.submit(strain, cluster, member, ended) for strain in strains for member in range(3)]
                time.sleep(seconds)
            finally:
                ended.set()
        for other in others:
            other.result()
        term, revision = term_and_revision(cluster)
    title = f"{title} for {seconds} s"
    yield title, "Puts", revision - first_revision
    yield title, "Elections", term - first_term
    yield title, "Lost leases", sum(lease.result() for lease in leases)


def saturated(contender):
    """Elections and lost leases in --seconds of puts at full speed, from 1,000 clients at each member."""
    return observe(contender, "Saturating load", [saturate])


def throttled(contender):
    """The same under light load, while every member stalls for 60 to 290 ms at a time, as under a CPU quota."""
    return observe(contender, "Throttled CPU", [write_lightly, throttle])


def distant(contender):
    """The same under light load, with round trips of 300 ms between the members."""
    return observe(contender, "Round trips of 300 ms", [write_lightly], link=Link(round_trip=0.3))
