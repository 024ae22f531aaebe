"""Throughput, latency, CPU time and memory, with mutual TLS for clients and peers."""
import socket
import time

from grpc_connection import HTTP2_PREFACE, client_context

# etcd's client connects while it measures, to every member. With 100 connections, its p99 is that of the handshakes.
MANY = "--conns 9 --clients 1000"
SPREAD = "--conns 100 --clients 1000"
OBJECTS = "--key-size 60 --val-size 2048 --sequential-keys"
ALL_KEYS = "0 :"  # The keys that `actor-etcd bench` writes are digits.
SMALL_PUTS = "put --sequential-keys --key-space-size 100000 --val-size 256"
TRANSACTIONS = "txn-put --conns 10 --clients 100 --key-space-size 5000 --val-size 4096"


def requests(contender):
    """Puts, linearizable reads and transactions at full speed."""
    with contender.cluster() as cluster:
        cluster.ctl("put foo bar")
        leader = [cluster.leader()]
        for title, arguments, count, members in (
                ("Put of 256 bytes, 1 client", SMALL_PUTS, 1000, leader),
                ("Linearizable read, 1 client", "range foo", 2000, leader),
                ("Put of 256 bytes, 1,000 clients", f"{SMALL_PUTS} {MANY}", 30_000, None),
                ("Linearizable read, 1,000 clients", f"range foo {MANY}", 30_000, None),
                ("Put of 256 bytes, 100 connections", f"{SMALL_PUTS} {SPREAD}", 30_000, None),
                ("Linearizable read, 100 connections", f"range foo {SPREAD}", 30_000, None),
                ("Transaction of 4 KB, 100 clients", TRANSACTIONS, 7500, None)):
            total = contender.scaled(count)
            cpu, result = cluster.cpu_seconds_of(lambda: contender.load(cluster, f"{arguments} --total {total}", members))
            yield title, "Requests/s", result["requests_per_second"]
            yield title, "p99 latency, ms", result["latency_ms_p99"]
            yield title, "CPU time, µs per request", cpu / total * 1e6


def lists(contender):
    """A page, all keys without values, and their count, from 50,000 keys of 2 KB."""
    keys = contender.scaled(1000) * 50
    with contender.cluster() as cluster:
        cluster.bench(f"txn {OBJECTS} --clients 8 --txn-ops 50 --key-space-size {keys} --total {keys // 50}")
        leader = [cluster.leader()]
        for title, flag, count in (("Page of 500 out of", "--limit 500", 100), ("Keys-only listing of", "--keys-only", 20), ("Count of", "--count-only", 200)):
            result = contender.load(cluster, f"range {ALL_KEYS} {flag} --total {contender.scaled(count)}", leader)
            yield f"{title} {keys:,} keys", "Requests/s", result["requests_per_second"]


def watch(contender):
    """The delay of events at 100 watchers. Watchers and 100 puts a second are spread over the members."""
    arguments = f"watch-latency --streams 10 --watchers-per-stream 10 --val-size 1024 --put-rate 100 --put-total {contender.scaled(400)}"
    with contender.cluster() as cluster:
        # etcd's client cannot measure from the request.
        result = cluster.bench(f"{arguments} --conns 3 --clients 3 --warmup {contender.scaled(50)}")
        title = "From a put's request to the last of 100 watchers"
        yield title, "Median, ms", result["latency_ms_p50"]
        yield title, "p99, ms", result["latency_ms_p99"]
        delay = contender.load(cluster, arguments)["latency_ms_p50"] if contender.options.benchmark else result["after_response_ms_p50"]
        yield "From a put's response to each watcher", "Median, ms", delay


def shake_hands(cluster, count):
    context = client_context(cluster)
    for _ in range(count):
        with socket.create_connection(("127.0.0.1", cluster.ports[0])) as plain:
            plain.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            with context.wrap_socket(plain, server_hostname="127.0.0.1") as link:
                # In TLS 1.3 only the first response shows that the server has accepted the client's certificate.
                link.sendall(HTTP2_PREFACE)
                if not link.recv(9):
                    raise RuntimeError("the server refused the connection")


def light(contender):
    """An idle cluster from 15 s after its start, 200 puts a second, and TLS handshakes."""
    seconds, puts, handshakes = map(contender.scaled, (8, 1000, 100))
    with contender.cluster() as cluster:
        leader = [cluster.leader()]
        time.sleep(contender.scaled(15))
        cpu, _ = cluster.cpu_seconds_of(lambda: time.sleep(seconds))
        yield "Idle", "CPU time, ms per second", cpu / seconds * 1e3
        yield "Idle", "Anonymous memory, MB", cluster.resident_mb("RssAnon")
        yield "Idle", "Resident memory, MB", cluster.resident_mb()

        cpu, result = cluster.cpu_seconds_of(lambda: contender.load(cluster, f"put --clients 8 --rate 200 --total {puts} --val-size 1024", leader))
        title = "200 puts of 1 KB a second"
        yield title, "Median latency, ms", result["latency_ms_p50"]
        yield title, "p99 latency, ms", result["latency_ms_p99"]
        yield title, "CPU time, µs per put", cpu / puts * 1e6

        cpu, _ = cluster.cpu_seconds_of(lambda: shake_hands(cluster, handshakes))
        yield "Mutual TLS handshake", "CPU time, ms", cpu / handshakes * 1e3


def memory(contender):
    """A member's memory after a burst into an empty store, and 20 s later."""
    keys, transactions, seconds = map(contender.scaled, (50_000, 15_000, 20))
    for title, arguments in (
            (f"After loading {keys:,} keys of 2 KB", f"put {OBJECTS} --conns 100 --clients 1000 --key-space-size {keys} --total {keys}"),
            (f"After {transactions:,} transactions of 4 KB", f"{TRANSACTIONS} --total {transactions}")):
        with contender.cluster() as cluster:
            contender.load(cluster, arguments)
            yield title, "Resident memory, MB", cluster.resident_mb()
            yield title, "Anonymous memory, MB", cluster.resident_mb("RssAnon")
            time.sleep(seconds)
            yield title, f"Anonymous memory {seconds} s later, MB", cluster.resident_mb("RssAnon")
