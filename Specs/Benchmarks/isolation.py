#!/usr/bin/env python3
"""
A kube-apiserver has the endpoints of three members. A follower, and then the leader, is cut off from its peers but not from its clients.
It fails if a write fails once the member has reported its outage, or if a watch misses an acknowledged write.
It needs root, ip and nft, and runs in a network namespace of its own.
"""
import contextlib
import http.client
import itertools
import json
import subprocess
import threading
import time
from concurrent.futures import ThreadPoolExecutor

from local_cluster import LocalCluster
from network import FIRST_GROUP, enter_private_network, start_members
from tenants import MAPS, Tenant, read_options, require

WRITERS = 5
ISOLATED_SECONDS = 8


@contextlib.contextmanager
def isolated(cluster, member):
    ports = [url.rsplit(":", 1)[1] for url in cluster.peer_urls]
    rules = f"tcp dport {ports[member]} drop; meta skgid {FIRST_GROUP + member} tcp dport {{ {', '.join(ports)} }} drop;"
    subprocess.run(["nft", f"table inet isolation {{ chain out {{ type filter hook output priority 0; {rules} }}; }}"], check=True)
    yield
    subprocess.run(["nft", "delete table inet isolation"], check=True)


def until(what, holds):
    start = time.monotonic()
    while not holds():
        require(time.monotonic() - start > 60 and "not within 60 s", what)
        time.sleep(0.1)
    return time.monotonic() - start


class Client:
    """Creates objects without retries, and watches them."""

    def __init__(self, api):
        self.api, self.numbers, self.created, self.seen = api, itertools.count(), set(), set()
        threading.Thread(target=self.watch, args=(self.get(api.port, f"{MAPS}?watch=1"),), daemon=True).start()

    def get(self, port, path):
        link = http.client.HTTPSConnection("127.0.0.1", port, context=self.api.tls, timeout=120)
        link.request("GET", path)
        return link.getresponse()

    def watch(self, events):
        with contextlib.suppress(OSError, http.client.HTTPException):
            for line in events:
                self.seen.add(json.loads(line)["object"]["metadata"].get("name"))

    def write(self, done):
        results = []
        while not done.wait(0.05):
            name, start = f"o{next(self.numbers)}", time.monotonic()
            error = self.api.call("POST", MAPS, name)
            results.append((time.monotonic() - start, error))
            if not error:
                self.created.add(name)
        return results

    @contextlib.contextmanager
    def writing(self, phase, may_fail):
        done = threading.Event()
        with ThreadPoolExecutor(WRITERS) as pool:
            writers = [pool.submit(self.write, done) for _ in range(WRITERS)]
            try:
                yield done
            finally:
                done.set()
        seconds, errors = zip(*(result for writer in writers for result in writer.result()))
        errors = [error for error in errors if error]
        print(f"  {phase}: {len(seconds)} writes, {len(errors)} failed, the slowest {max(seconds):.2f} s")
        require(not may_fail and errors[:1], phase)


def run(cluster, client, role):
    def has_outage():
        return b'actor_etcd_member_sick{reason="isolated"} 1' in client.get(cluster.ports[member], "/metrics").read()

    member = (cluster.leader() + (role == "follower")) % 3
    with isolated(cluster, member):
        # A write that the member has already taken waits for its timeout, so the second phase has writers of its own.
        with client.writing("before the report", may_fail=True) as reported:
            print(f"the {role} reports its isolation after {until('the outage', has_outage):.1f} s")
            reported.set()
            with client.writing("after the report", may_fail=False):
                time.sleep(ISOLATED_SECONDS)
        until("the watch during the isolation", lambda: client.created <= client.seen)
    until("the end of the outage", lambda: not has_outage())
    cluster.await_ready()


def main():
    options = read_options(__doc__)
    enter_private_network()
    with LocalCluster(options.ours, options.ours) as cluster, contextlib.ExitStack() as stack:
        start_members(cluster)
        api = Tenant(cluster, "cp")
        api.start(options.kube, stack)
        client = Client(api)
        for role in ("follower", "leader"):
            run(cluster, client, role)
        print(f"one watch saw all {len(client.created)} acknowledged writes")


if __name__ == "__main__":
    main()
