"""All clients of a dead member connect to the others at once, with mutual TLS."""
import asyncio
import contextlib
import multiprocessing
import queue
import resource
import threading
import time

from grpc_connection import GrpcConnection, client_context, field
from open_loop import OpenLoop

KEY, MISSED = "watched", "written-meanwhile"
WATCH = field(1, field(1, KEY.encode()) + field(3, 1))  # A create_request with a key and a start_revision.
STAYING, PUTS_PER_SECOND = 50, 100
RETRY_SECONDS, PUT_SECONDS, TRIAL_SECONDS = 1, 10, 180


@contextlib.contextmanager
def staying_clients(ports, context):
    """Yields a function that puts."""
    loop, free = asyncio.new_event_loop(), queue.Queue()

    def run(work):
        return asyncio.run_coroutine_threadsafe(work, loop).result()

    async def call(connection, key, value):
        connection.call("KV/Put", field(1, key.encode()) + field(2, value.encode()), is_unary=True)
        await asyncio.wait_for(connection.receive(), PUT_SECONDS)

    def put(key, value):
        connection = free.get()
        try:
            run(call(connection, key, value))
        except (OSError, EOFError, asyncio.TimeoutError) as error:
            raise RuntimeError(f"a put failed: {error!r}") from error
        finally:
            free.put(connection)

    threading.Thread(target=loop.run_forever, daemon=True).start()
    try:
        for number in range(STAYING):
            connection = run(GrpcConnection.open(ports[number % 2], context))
            run(call(connection, "other", "first"))
            free.put(connection)
        yield put
    finally:
        while not free.empty():
            loop.call_soon_threadsafe(free.get().close)
        loop.call_soon_threadsafe(loop.stop)


def stay(ports, context, parent):
    """Takes its next step at each message of the parent, and responds when that is done."""
    with staying_clients(ports, context) as put:
        parent.recv()
        with OpenLoop(PUTS_PER_SECOND, lambda number: put("other", str(number))) as load:
            parent.send("putting")
            parent.recv()
            put(KEY, MISSED)
            parent.send("written")
            parent.recv()
        parent.send((load.p99_ms(), load.failures()))


@contextlib.contextmanager
def staying_process(ports, context):
    """With a shared interpreter lock, a server that keeps serving these clients would slow down the others."""
    child, parent = multiprocessing.Pipe()
    process = multiprocessing.get_context("fork").Process(target=stay, args=(ports, context, parent))
    process.start()
    parent.close()

    def step():
        child.send(None)
        return child.recv()

    try:
        yield step
    finally:
        process.kill()
        process.join()


async def trial(cluster, clients):
    # A follower dies, because etcd's election would otherwise decide the p99. The case failover measures that.
    victim = (cluster.leader() + 1) % 3
    survivors = [port for member, port in enumerate(cluster.ports) if member != victim]
    context, retries = client_context(cluster), 0

    async def watch(port, expected):
        connection = await GrpcConnection.open(port, context)
        opened.callback(connection.close)
        connection.call("Watch/Watch", WATCH, is_unary=False)
        await connection.receive(expected)

    async def resume(port):
        nonlocal retries
        while True:
            with contextlib.suppress(OSError, EOFError):
                return await watch(port, MISSED.encode())
            retries += 1
            await asyncio.sleep(RETRY_SECONDS)

    with staying_process(survivors, context) as step, contextlib.ExitStack() as opened:
        for first in range(0, clients, 50):
            await asyncio.gather(*(watch(cluster.ports[victim], b"") for _ in range(min(50, clients - first))))
        step()  # The puts begin.
        died = time.time()
        cluster.kill(victim)
        cpu = cluster.cpu_seconds()
        step()  # The watched key is written.
        await asyncio.wait_for(asyncio.gather(*(resume(survivors[n % 2]) for n in range(clients))), TRIAL_SECONDS)
        seconds, cpu = time.time() - died, cluster.cpu_seconds() - cpu
        p99_ms, failures = step()
        return {"Until all have their missed event, ms": seconds * 1e3, "Failed attempts": retries,
                "p99 latency of the other clients' puts, ms": p99_ms, "Failed puts": failures,
                "CPU time, ms per client": cpu / clients * 1e3, "Resident memory, MB": cluster.resident_mb()}


def reconnect(contender):
    """A follower with 2,000 watching clients dies, and they reconnect while 50 others put 100 times a second."""
    clients = contender.scaled(2000)
    _, files_max = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (files_max, files_max))
    with contender.cluster(3) as cluster:
        for measure, value in asyncio.run(trial(cluster, clients)).items():
            yield f"{clients:,} watching clients reconnect", measure, value
