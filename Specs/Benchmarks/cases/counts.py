"""What a request costs in events. Unlike times, these change little with the machine and its load."""
import re
import time

from cases.loads import SMALL_PUTS

EVENTS = {"raw_syscalls:sys_enter": "System calls", "syscalls:sys_enter_fdatasync": "Calls of fdatasync",
          "context-switches": "Context switches"}


def peer_packets(cluster):
    """TCP segments with data on the open peer connections. Messages that are sent together count once."""
    ports = [url.rpartition(":")[2] for url in cluster.listen_peer_urls]
    sockets = cluster.run(["ss", "-tin", " or ".join(f"sport = :{port}" for port in ports)])
    return sum(map(int, re.findall(r"data_segs_(?:in|out):(\d+)", sockets)))


def count(cluster, command):
    """The events of all members while the command runs, and its duration."""
    members = ",".join(str(process.pid) for process in cluster.running.values())
    perf = ["perf", "stat", "-x,", "-o", "perf.log", "-e", ",".join(EVENTS), "-p", members, "--", *command]
    packets, began = peer_packets(cluster), time.monotonic()
    cpu, _ = cluster.cpu_seconds_of(lambda: cluster.run(perf))
    seconds = time.monotonic() - began
    counted = {event: int(number) for number, event in re.findall(r"^(\d+),,([^,]+)", cluster.log("perf"), re.M)}
    events = {name: counted[event] for event, name in EVENTS.items()}
    return {**events, "Peer packets": peer_packets(cluster) - packets, "CPU time, µs": cpu * 1e6}, seconds


def counts(contender):
    """System calls, context switches and peer packets of an idle second and of a request. Needs root, perf and ss."""
    with contender.cluster() as cluster:
        cluster.ctl("put foo bar")
        leader = [cluster.leader()]
        time.sleep(contender.scaled(12))
        events, seconds = count(cluster, ["sleep", str(contender.scaled(10))])
        idle = {name: number / seconds for name, number in events.items()}
        for name, number in idle.items():
            yield "An idle second", name, number

        total = contender.scaled(1000)
        for title, arguments in (("A put, 1 client", SMALL_PUTS), ("A linearizable read, 1 client", "range foo"),
                                 ("A put of 1 KB, 200 a second", "put --rate 200 --val-size 1024")):
            events, seconds = count(cluster, cluster.command("bench", f"{arguments} --total {total}", leader))
            for name, number in events.items():
                # With the idle share, a slow run would count more for each request.
                yield title, name, max(0, number - idle[name] * seconds) / total
