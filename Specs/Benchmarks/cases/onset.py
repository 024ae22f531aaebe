"""What a fault costs from its first moment, for clients that each know only one member."""
import contextlib
import os
import signal
import subprocess
import time

import network
from local_cluster import encode
from open_loop import OpenLoop

REQUESTS_PER_SECOND = 25  # At each member. With the reads, no gap is below 80 ms.
READ_EVERY = 4
SETTLE_SECONDS = 11  # Longer than the periods for which a new link or member does not count.
FAULT_SECONDS = 6


class Faults(contextlib.ExitStack):
    def __init__(self, cluster):
        super().__init__()
        self.cluster, self.leader = cluster, cluster.leader()
        self.followers = [member for member in range(3) if member != self.leader]

    def signal_leader(self, how):
        self.cluster.running[self.leader].send_signal(how)

    def drop_packets(self, links, percent=100):
        network.drop_packets(self.leader, self.followers[:links], percent)

    def hang_disk(self, member):
        tracer = subprocess.Popen(
            ["strace", "-fqq", "-o", os.devnull, "-e", "trace=fsync,fdatasync", "-e",
             "inject=fsync,fdatasync:delay_enter=20000000", "-p", str(self.cluster.running[member].pid)])

        @self.callback
        def end():
            tracer.kill()
            if tracer.wait() != -signal.SIGKILL:
                raise SystemExit("strace ended early, so the disk did not hang; allow it to trace")


# The title, whether the leader keeps its clients, and the fault.
FAULTS = {
    "killed": ("The leader is killed", False, lambda faults: faults.signal_leader(signal.SIGKILL)),
    "unplugged": ("The leader is unplugged", False, lambda faults: faults.drop_packets(links=2)),
    "frozen": ("The leader is frozen", False, lambda faults: faults.signal_leader(signal.SIGSTOP)),
    "link": ("One of the leader's links is cut", True, lambda faults: faults.drop_packets(links=1)),
    "loss": ("The leader loses 20 % of its packets", False, lambda faults: faults.drop_packets(links=2, percent=20)),
    "leader-disk": ("The leader's disk hangs", True, lambda faults: faults.hang_disk(faults.leader)),
    "follower-disk": ("A follower's disk hangs", True, lambda faults: faults.hang_disk(faults.followers[0])),
}


def load_at(cluster, member):
    def send(number):
        cluster.post(member, "kv/put" if number % READ_EVERY else "kv/range", {"key": encode("k")})

    return OpenLoop(REQUESTS_PER_SECOND, send)


def write_gap(load, began, ended):
    puts = [request.finished for request in load.requests if request.succeeded and request.number % READ_EVERY]
    times = sorted([began, ended, *(finished for finished in puts if began < finished < ended)])
    return max(later - earlier for earlier, later in zip(times, times[1:]))


def onset(contender):
    """The longest write gap at any member in the first 6 s of each --fault. Needs root, ip, nft and strace."""
    for title, leader_serves, inject in map(FAULTS.get, contender.options.faults or FAULTS):
        network.enter_private_network()
        with contender.cluster(0, ["--pre-vote=true"], client_tls=False) as cluster:
            network.mark_links(cluster)
            network.start_members(cluster)
            time.sleep(contender.scaled(SETTLE_SECONDS))
            with Faults(cluster) as faults, contextlib.ExitStack() as running:
                members = range(3) if leader_serves else faults.followers
                loads = [running.enter_context(load_at(cluster, member)) for member in members]
                time.sleep(0.2)
                began = time.time()
                inject(faults)
                time.sleep(began + FAULT_SECONDS - time.time())
                for load in loads:
                    load.stop()
        yield title, "Write gap, ms", max(write_gap(load, began, began + FAULT_SECONDS) for load in loads) * 1e3
        yield title, "Failed requests", sum(load.failures() for load in loads)
