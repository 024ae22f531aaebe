"""The clients of one seed, each on a thread: heavy ones, slow readers, an operator and the light client."""
import collections
import contextlib
import itertools
import threading
import time
import traceback
from random import Random

from client import PATIENCE, Client, Refused, put, revision_of
from grpc_connection import field, fields, first
from traffic import KEPT, HeavyClient, PairedClient, SlowReader

SERVED = "served"
RETRY_SECONDS = 0.05


def write_and_read(client, key, timeout):
    """Returns the put's revision. A full store refuses puts by design, so then a delete shows that writes go on."""
    revision = None
    try:
        revision = revision_of(client.call("KV/Put", put(key, b"light"), timeout))
    except Refused as refusal:
        if "database space exceeded" not in str(refusal):
            raise
        client.call("KV/DeleteRange", field(1, b"absent"), timeout)
    is_found = first(client.call("KV/Range", field(1, key), timeout), 4)
    assert is_found or not revision, f"a read has missed the acknowledged put of {key}"
    return revision


class Load:
    def __init__(self, plan, store, ports, proxy_port, seconds):
        self.plan, self.store, self._ports, self._seconds = plan, store, ports, seconds
        self._proxy_port = proxy_port if plan.has_proxy else None
        self.has_ended, self.light_client_is_done = threading.Event(), threading.Event()
        self.acknowledged, self.outcomes, self.problems = {}, collections.Counter(), []
        self.compacted = self.longest_wait = 0
        self._patience = PATIENCE + plan.unavoidable_wait(store)
        self._lock, self._threads, self._clients = threading.Lock(), [], []

    def __enter__(self):
        random, targets = Random(self.plan.seed), itertools.cycle(self.plan.targets)
        self._spawn(self._light_client, self.plan.light_member)
        self._spawn(self._operator, self.plan.light_member)
        for traffic, clients in (HeavyClient, self.plan.clients), (PairedClient, self.plan.pairs):
            for kind in (kind for kind, count in clients.items() for _ in range(count)):
                self._spawn(self._heavy_client, next(targets), traffic, kind, Random(random.random()), is_heavy=True)
        for kind, count in self.plan.readers.items():
            for number in range(count):
                member, delay = self.plan.reader_member, 0.8 * self._seconds * number / count
                self._spawn(
                    self._slow_reader, member, kind, Random(random.random()), delay, is_heavy=True, is_slow=True)
        return self

    def __exit__(self, *_):
        self.has_ended.set()
        for client in self._clients:
            client.close()
        for thread in self._threads:
            thread.join()

    def acknowledge(self, keys, revision):
        with self._lock:
            self.acknowledged.update({key: max(revision, self.acknowledged.get(key, 0)) for key in keys})

    def compact(self, client):
        revision = client.revision()
        if revision > self.compacted:
            self.compacted = revision
            client.call("KV/Compact", field(1, revision))

    def _spawn(self, work, member, *arguments, is_heavy=False, is_slow=False):
        def run():
            try:
                work(client, *arguments)
            except Exception:
                self.problems.append(traceback.format_exc())

        self._clients.append(client := Client(self._ports[member], is_slow, self._proxy_port if is_heavy else None))
        self._threads.append(threading.Thread(target=run, daemon=True))
        self._threads[-1].start()

    def _attempt(self, kind, work):
        outcome = SERVED
        try:
            work()
        except Refused as refusal:
            outcome = str(refusal)[:100]
        if not self.has_ended.is_set():
            with self._lock:
                self.outcomes[kind, outcome] += 1
        if outcome != SERVED:
            self.has_ended.wait(RETRY_SECONDS)
        return outcome

    def _heavy_client(self, client, traffic, kind, random):
        work = getattr(traffic(self, client, random), kind)
        while not self.has_ended.is_set():
            self._attempt(kind, work)

    def _slow_reader(self, client, kind, random, delay):
        if not self.has_ended.wait(delay):
            self._attempt(f"slow {kind}", getattr(SlowReader(self, client, random), kind))

    def _operator(self, client):
        """Compacts at the plan's interval, and ends an alarm so that the writes go on."""
        for second in itertools.count(1):
            if self.has_ended.wait(1):
                return
            with contextlib.suppress(Refused):
                alarms = [alarm for number, alarm in fields(client.call("Maintenance/Alarm")) if number == 2]
                if alarms or (self.plan.compaction_seconds and second % self.plan.compaction_seconds == 0):
                    self.compact(client)
                for alarm in alarms:
                    assert first(alarm, 2) == 1, "a member has raised an alarm other than NOSPACE"
                    client.call("Maintenance/Alarm", field(1, 2) + field(2, first(alarm, 1)) + field(3, 1))

    def _light_client(self, client):
        """The load lasts until its last request is served, so that the end of the load cannot hide a long wait."""
        end = time.monotonic() + self._seconds
        try:
            for number in itertools.count():
                if not self._is_served(client, KEPT + b"light/%d" % number) or time.monotonic() > end:
                    return
                self.has_ended.wait(RETRY_SECONDS)
        finally:
            self.light_client_is_done.set()

    def _is_served(self, client, key):
        def work():
            if revision := write_and_read(client, key, began + self._patience - time.monotonic()):
                self.acknowledge([key], revision)

        began = time.monotonic()
        while not self.has_ended.is_set():
            outcome = self._attempt("light", work)
            self.longest_wait = max(self.longest_wait, waited := time.monotonic() - began)
            if waited > self._patience:
                self.problems.append(f"the light client has waited for {waited:.1f} s: {outcome}")
                break
            if outcome == SERVED:
                return True
        return False
