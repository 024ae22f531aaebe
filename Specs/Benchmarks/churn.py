"""Traffic in the shape of Kubernetes', in which no connection, watch, lease or key lasts. Its state is bounded."""
import asyncio
import collections
import contextlib
import itertools
import random
import time

from grpc_connection import GrpcConnection, field, fields, first

FAILURES = (OSError, EOFError, asyncio.TimeoutError)
CALL_SECONDS = 5
NODES, PODS = 200, 2000
MOD_REVISION = 2  # A target of a comparison.
PREFIXES = [b"/registry/leases/", b"/registry/pods/", b"/registry/events/"]


def range_of(prefix):
    return field(1, prefix) + field(2, prefix[:-1] + b"0")


def revision_of(response):
    return first(first(response, 1, b""), 3)


class Client:
    """Moves to a new connection at a random member after a failure, and after some calls."""

    def __init__(self, churn):
        self._churn, self._connection, self._calls_left = churn, None, 0

    def close(self):
        if self._connection:
            self._connection.close()
        self._connection = None

    async def call(self, method, request, is_unary=True):
        churn = self._churn
        if self._calls_left <= 0:
            self.close()
        if not self._connection:
            self._port, self._calls_left = churn.random.choice(churn.ports), churn.random.randrange(1, 200)
            self._connection = await asyncio.wait_for(GrpcConnection.open(self._port, churn.context), CALL_SECONDS)
            churn.counts["connection"] += 1
        self._calls_left -= 1
        began = time.monotonic()
        self._connection.call(method, request, is_unary)
        response = await self.next(CALL_SECONDS)
        churn.latencies[self._port].append(time.monotonic() - began)
        churn.revision = max(churn.revision, revision_of(response))
        return response

    async def next(self, seconds):
        return await asyncio.wait_for(self._connection.message(), seconds)


class Churn:
    """Counts its steps by name, and collects the seconds of its calls by port, and wrong events."""

    def __init__(self, ports, context, seed):
        self.ports, self.context, self.random = ports, context, random.Random(seed)
        self.counts, self.latencies, self.violations = collections.Counter(), collections.defaultdict(list), []
        self.revision, self._event_lease, self.is_over = 0, 0, False
        self._names, self._pods, self._samples = itertools.count(), collections.deque(), collections.deque(maxlen=5)

        # The step, how many clients repeat it, and how often each does so in a second.
        self.steps = [
            (self.renew_node, 10, 10), (self.change_pod, 10, 10), (self.record_event, 5, 10), (self.list_pods, 2, 1),
            (self.grant_event_lease, 1, 1), (self.hold_session, 10, 1), (self.watch, 20, 1), (self.compact, 1, 0.5),
        ]

    async def run(self):
        """Returns soon after `is_over` is set."""
        await asyncio.gather(*(self._repeat(step, rate) for step, clients, rate in self.steps for _ in range(clients)))

    async def renew_node(self, client):
        key = b"/registry/leases/node-%d" % self.random.randrange(NODES)
        seen = first(first(await client.call("KV/Range", field(1, key)), 2, b""), 3)
        await self._swap(client, key, seen, field(2, field(1, key) + field(2, self.random.randbytes(400))))

    async def change_pod(self, client):
        """Names never come back. A name is listed before its pod is created, and until it is surely deleted."""
        if len(self._pods) > PODS:
            oldest = self._pods[0]
            await client.call("KV/DeleteRange", field(1, PREFIXES[1]) + field(2, oldest + b"\0"))
            with contextlib.suppress(ValueError):
                self._pods.remove(oldest)
            return
        if not self._pods or self.random.random() < 0.5:
            self._pods.append(key := b"/registry/pods/%012d" % next(self._names))
        else:
            key = self.random.choice(self._pods)
        seen = first(first(await client.call("KV/Range", field(1, key)), 2, b""), 3)
        await self._swap(client, key, seen, field(2, field(1, key) + field(2, self.random.randbytes(2000))))

    async def grant_event_lease(self, client):
        self._event_lease = first(await client.call("Lease/LeaseGrant", field(1, 15)), 2)

    async def record_event(self, client):
        if self._event_lease:
            key, value = b"/registry/events/%012d" % next(self._names), self.random.randbytes(600)
            await client.call("KV/Put", field(1, key) + field(2, value) + field(3, self._event_lease))

    async def list_pods(self, client):
        await client.call("KV/Range", range_of(PREFIXES[1]) + field(3, 100))

    async def hold_session(self, client):
        """Half of the sessions are abandoned, and expire."""
        lease = first(await client.call("Lease/LeaseGrant", field(1, 5)), 2)
        await client.call("KV/Put", field(1, b"/sessions/%x" % lease) + field(3, lease))
        await client.call("Lease/LeaseKeepAlive", field(1, lease), is_unary=False)
        if self.random.random() < 0.5:
            await client.call("Lease/LeaseRevoke", field(1, lease))
        client.close()

    async def watch(self, client):
        """Starts a little in the past, and leaves without a word after some seconds."""
        after = max(1, self.revision - self.random.randrange(200))
        request = range_of(self.random.choice(PREFIXES)) + field(3, after + 1) + field(6, 1)
        await client.call("Watch/Watch", field(1, request), is_unary=False)
        until = time.monotonic() + self.random.uniform(0, 4)
        with contextlib.suppress(asyncio.TimeoutError):
            while (left := until - time.monotonic()) > 0:
                events = [value for number, value in fields(await client.next(left)) if number == 11]
                revisions = [first(first(event, 2), 3) for event in events]
                if revisions and (revisions[0] <= after or revisions != sorted(revisions)):
                    self.violations.append(f"a watch got the revisions {revisions} after {after}")
                after = max([after, *revisions])
                self.counts["event"] += len(revisions)
        client.close()

    async def compact(self, client):
        """To a revision that it has seen earlier, as the API server does."""
        self._samples.append(self.revision)
        if len(self._samples) == self._samples.maxlen:
            await client.call("KV/Compact", field(1, self._samples[0]))

    @staticmethod
    async def _swap(client, key, seen, operation):
        comparison = field(2, MOD_REVISION) + field(3, key) + field(6, seen)
        await client.call("KV/Txn", field(1, comparison) + field(2, operation) + field(3, field(1, field(1, key))))

    async def _repeat(self, step, per_second):
        with contextlib.closing(Client(self)) as client:
            while not self.is_over:
                due = time.monotonic() + self.random.uniform(0.5, 1.5) / per_second
                try:
                    await step(client)
                    self.counts[step.__name__] += 1
                except FAILURES:
                    self.counts[f"failed {step.__name__}"] += 1
                    client.close()
                await asyncio.sleep(due - time.monotonic())
