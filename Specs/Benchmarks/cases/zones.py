"""How many round trips between zones a request costs. The client is next to its member."""
import contextlib
import http.client
import json
import statistics
import time
from concurrent.futures import ThreadPoolExecutor

from local_cluster import encode
from network import Link

ROUND_TRIP = 0.04
KEY = {"key": encode("k")}
REQUESTS = (
    ("Put", "kv/put", KEY), ("Linearizable read", "kv/range", KEY), ("Lease grant", "lease/grant", {"TTL": 600}))


def round_trips(count, action):
    def once():
        time.sleep(2 * ROUND_TRIP)  # Lets the messages of the last request arrive.
        began = time.monotonic()
        action()
        return (time.monotonic() - began) / ROUND_TRIP

    return statistics.median(once() for _ in range(count))


def round_trips_to_event(count, cluster, writer, watcher):
    def put_and_watch():
        pool.submit(cluster.post, writer, "kv/put", KEY)
        if b'"events"' not in events.readline():
            raise RuntimeError("the watch has ended")

    cluster.post(watcher, "kv/range", KEY)  # The watch must not begin with an earlier put.
    link = http.client.HTTPConnection("127.0.0.1", cluster.ports[watcher], timeout=10)
    with contextlib.closing(link), ThreadPoolExecutor() as pool:
        link.request("POST", "/v3/watch", json.dumps({"create_request": KEY}))
        events = link.getresponse()
        events.readline()
        return round_trips(count, put_and_watch)


def zones(contender):
    """Three members with round trips of 40 ms between them: the median latency of requests, in round trips."""
    count = contender.scaled(9)
    with contender.cluster(3, client_tls=False, link=Link(ROUND_TRIP)) as cluster:
        time.sleep(1)  # Lets the member that started last connect to both peers.
        leader = cluster.leader()
        for role, member in (("the leader", leader), ("a follower", (leader + 1) % 3)):
            title = f"Round trips at {role}"
            for name, path, body in REQUESTS:
                yield title, name, round_trips(count, lambda: cluster.post(member, path, body))
            watcher = (leader + 2) % 3
            yield title, "Put, until another member's event", round_trips_to_event(count, cluster, member, watcher)
        if cluster.leader() != leader:
            raise SystemExit(f"{contender.server}: the leader changed; repeat this on a quieter machine")
