"""Requests at a fixed rate, which a stalled cluster does not reduce. Latency counts from the time at which a request was due."""
import itertools
import threading
import time
from collections import namedtuple
from concurrent.futures import ThreadPoolExecutor

# Times are those of the wall clock, as in the members' logs.
Request = namedtuple("Request", "number due finished succeeded")


class OpenLoop:
    """Calls `send` with 0, 1, 2, ... inside a `with` block. A RuntimeError counts as a failed request."""

    def __init__(self, per_second, send):
        self.requests = []
        self._per_second, self._send = per_second, send
        self._ended = threading.Event()
        self._pool = ThreadPoolExecutor(500)

    def __enter__(self):
        self._scheduler = self._pool.submit(self._schedule)
        return self

    def __exit__(self, *_):
        self.stop()
        with self._pool:
            for call in self._scheduler.result():
                call.result()

    def stop(self):
        self._ended.set()

    def failures(self):
        return sum(not request.succeeded for request in self.requests)

    def p99_ms(self, includes=lambda due: True):
        times = sorted(request.finished - request.due for request in self.requests if includes(request.due))
        return times[len(times) * 99 // 100] * 1e3 if times else None

    def _schedule(self):
        began, calls = time.time(), []
        for number in itertools.count():
            due = began + number / self._per_second
            if self._ended.wait(max(0, due - time.time())):
                return calls
            calls.append(self._pool.submit(self._call, number, due))

    def _call(self, number, due):
        succeeded = True
        try:
            self._send(number)
        except RuntimeError:
            succeeded = False
        self.requests.append(Request(number, due, time.time(), succeeded))
