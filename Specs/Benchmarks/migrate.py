#!/usr/bin/env python3
"""Moves a real kube-apiserver under load from three etcd members to a standby of three, behind the TCP gateway.

Prints the write pause. Exits with 1 if an acknowledged write, a lock or a watch event was lost.
"""
import argparse
import base64
import contextlib
import http.client
import itertools
import json
import os
import shutil
import signal
import subprocess
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor

from cases.kubernetes import api_server
from local_cluster import LocalCluster, program

MAPS, PREFIX = "/api/v1/namespaces/load/configmaps", "/registry/configmaps/load/"
WRITERS, LOCK_SECONDS, WAIT_SECONDS = 4, 10, 180
PATIENT = "--dial-timeout=60s --command-timeout=60s"


def until(what, test):
    deadline, why = time.monotonic() + WAIT_SECONDS, ""
    while time.monotonic() < deadline:
        try:
            if found := test():
                return found
        except (OSError, RuntimeError) as error:
            why = error
        time.sleep(0.2)
    raise SystemExit(f"FAILED: no {what} {why}")


def background(work, *arguments):
    thread = threading.Thread(target=work, args=arguments, daemon=True)
    thread.start()
    return thread


class Gateway:
    """The TCP gateway, and etcd's own client behind it. Their files lie in the source's home."""

    def __init__(self, source, stack):
        self._source, self._stack, self.address = source, stack, f"127.0.0.1:{source.spare_ports[0]}"
        with open(source.path("endpoints"), "w") as file:
            file.write(",".join(source.urls))
        flags = [f"--listen-addr={self.address}", "--endpoints-file=endpoints"]
        self._spawn("gateway", [source.tools, "gateway", "start", *flags])
        until("gateway", lambda: source.run(self._etcdctl("put ready now")))

    def spawn_etcdctl(self, name, arguments):
        return self._spawn(name, self._etcdctl(arguments))

    def output(self, name):
        with open(self._source.path(f"{name}.out")) as file:
            return file.read()

    def revisions(self, prefix):
        """By the rest of each key."""
        listed = json.loads(self._source.run(self._etcdctl(f"get {prefix} --prefix --keys-only -w json")))
        return {base64.b64decode(kv["key"]).decode()[len(prefix):]: kv["mod_revision"] for kv in listed.get("kvs", [])}

    def watched(self):
        lines = [line for line in self.output("watch").split("\n")[:-1] if line.startswith("{")]
        return [event["kv"]["mod_revision"] for line in lines for event in json.loads(line)["Events"]]

    def _etcdctl(self, arguments):
        return ["etcdctl", f"--endpoints={self.address}", *PATIENT.split(), *arguments.split()]

    def _spawn(self, name, command):
        with open(self._source.path(f"{name}.out"), "w") as out, open(self._source.path(f"{name}.log"), "w") as log:
            process = self._stack.enter_context(
                subprocess.Popen(command, cwd=self._source.home, stdin=subprocess.DEVNULL, stdout=out, stderr=log))
        self._stack.callback(process.kill)
        return process


class Load:
    """Creates and watches config maps through the API server."""

    def __init__(self, connect):
        self._connect, self._local, self.is_over = connect, threading.local(), threading.Event()

        # The revision and the time of each name.
        self.acknowledged, self.watched, self.has_watch_ended = {}, [], False

    def post(self, path, body):
        """Returns the object if it was created, and otherwise whether it exists."""
        if not hasattr(self._local, "link"):
            self._local.link = self._connect().thing
        try:
            self._local.link.request("POST", path, json.dumps(body).encode(), {"Content-Type": "application/json"})
            response = self._local.link.getresponse()
            text = response.read()
        except (OSError, http.client.HTTPException):
            self._local.link.close()
            return False
        return json.loads(text) if response.status == 201 else response.status == 409

    def create(self, name):
        outcome = self.post(MAPS, {"metadata": {"name": name}, "data": {"a": "x" * 1000}})
        if isinstance(outcome, dict):
            self.acknowledged[name] = int(outcome["metadata"]["resourceVersion"]), time.monotonic()
        return outcome

    def write(self, writer):
        for number in itertools.count():
            self.create(f"w{writer}-{number}")
            if self.is_over.wait(0.01):
                return

    def await_writes(self):
        goal = len(self.acknowledged) + 300
        until("writes", lambda: len(self.acknowledged) > goal)

    def watch(self, version):
        """One request that is never repeated: it ends if the API server cannot resume its own watch."""
        with self._connect() as link, contextlib.suppress(OSError, ValueError, http.client.HTTPException):
            link.timeout = None
            link.request("GET", f"{MAPS}?watch=1&resourceVersion={version}&timeoutSeconds=3600")
            for event in map(json.loads, link.getresponse()):
                if event["type"] != "ADDED":
                    break
                self.watched.append(int(event["object"]["metadata"]["resourceVersion"]))
        self.has_watch_ended = True


def promote(source, standby, load):
    """Returns when it began and ended."""
    def run(*arguments):
        return standby.run([*standby.command("ctl", f"{PATIENT} standby", None), *arguments])

    print(until("healthy standby", lambda: run("status")), end="")
    load.await_writes()
    processes = " ".join(str(process.pid) for process in source.running.values())
    stop = f"echo {','.join(standby.urls)} > '{source.path('endpoints')}'; kill -9 {processes}"
    began = time.monotonic()
    print(run("promote", "--yes", "--step-timeout=60s", f"--stop-command={stop}"), end="")
    return began, time.monotonic()


def problems_of_writes(gateway, load, start):
    found = gateway.revisions(PREFIX)
    if lost := [name for name, (revision, _) in load.acknowledged.items() if found.get(name) != revision]:
        yield f"lost writes: {lost[:5]}"
        return
    history = sorted(revision for revision in found.values() if revision > start)
    print(f"acknowledged_writes={len(load.acknowledged)} watched_events={len(history)}")
    last = history[-1:]
    until("complete watches", lambda: load.has_watch_ended or load.watched[-1:] == gateway.watched()[-1:] == last)
    if load.has_watch_ended:
        yield "the watch through the API server ended"
    if load.watched != history:
        yield "the watch through the API server differs from the store"
    if gateway.watched() != history:
        yield "etcdctl's watch differs from the store"


def new_cluster(options, stack, server, flags=()):
    cluster = stack.enter_context(LocalCluster(server, options.ours, flags, client_tls=False, peer_tls=False))
    if options.keep:
        stack.callback(keep_logs, cluster.home, os.path.join(options.keep, "standby" if flags else "source"))
    for member in range(3):
        cluster.start(member)
    return cluster


def keep_logs(home, folder):
    shutil.copytree(home, folder, dirs_exist_ok=True, ignore=lambda _, names: [
        name for name in names if not name.endswith((".log", ".out"))])


def migrate(options, stack):
    """Yields the problems."""
    source = new_cluster(options, stack, options.etcd)
    source.await_ready()
    gateway = Gateway(source, stack)
    load = Load(stack.enter_context(api_server(options.kube_apiserver, source, store=f"http://{gateway.address}")))
    stack.callback(load.is_over.set)
    until("namespace", lambda: load.post("/api/v1/namespaces", {"metadata": {"name": "load"}}))
    with ThreadPoolExecutor(8) as pool:
        list(pool.map(lambda number: until("object", lambda: load.create(f"o{number}")), range(options.objects)))

    # etcd's own client holds a lock, waits for it, and watches.
    holder = gateway.spawn_etcdctl("holder", f"lock lock --ttl={LOCK_SECONDS}")
    until("lock", lambda: gateway.output("holder"))
    gateway.spawn_etcdctl("rival", f"lock lock --ttl={LOCK_SECONDS}")
    until("rival", lambda: len(gateway.revisions("lock/")) == 2)
    queue, start = gateway.revisions("lock/"), max(gateway.revisions(PREFIX).values())
    gateway.spawn_etcdctl("watch", f"watch {PREFIX} --prefix --rev={start + 1} -w json")
    background(load.watch, start)
    writers = [background(load.write, writer) for writer in range(WRITERS)]

    standby = new_cluster(options, stack, options.ours, [f"--standby-of={','.join(source.urls)}"])
    began, promoted = promote(source, standby, load)
    load.await_writes()

    # A lease that was not renewed at the new cluster would have expired by then.
    time.sleep(max(0, promoted + LOCK_SECONDS + 2 - time.monotonic()))
    load.is_over.set()
    for writer in writers:
        writer.join()

    times = sorted(at for _, at in load.acknowledged.values())
    pause = max(after - before for before, after in zip(times, times[1:]) if after > began and before < promoted + 2)
    print(f"write_pause_seconds={pause:.2f}")
    if pause > options.pause_max:
        yield "the write pause is too long"
    yield from problems_of_writes(gateway, load, start)
    if gateway.revisions("lock/") != queue or gateway.output("rival") or holder.poll() is not None:
        yield "the lock was lost"
        return
    holder.send_signal(signal.SIGINT)
    until("second lock holder", lambda: gateway.output("rival"))


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--ours", type=program, default="bin/actor-etcd", help="a published actor-etcd (%(default)s)")
    parser.add_argument("--etcd", type=program, default="etcd", help="the source's program")
    parser.add_argument("--kube-apiserver", type=program, required=True)
    parser.add_argument("--objects", type=int, default=2000, help="config maps before the move (%(default)s)")
    parser.add_argument("--pause-max", type=float, default="inf", metavar="SECONDS", help="fail after a longer pause")
    parser.add_argument("--keep", metavar="DIRECTORY", help="for the logs")
    options = parser.parse_args()
    for name in [name for name in os.environ if name.startswith(("ETCD_", "ETCDCTL_", "KUBERNETES_"))]:
        del os.environ[name]
    os.environ["ETCDCTL_API"] = "3"
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    with contextlib.ExitStack() as stack:
        problems = list(migrate(options, stack))
    if problems:
        sys.exit(f"FAILED: {'; '.join(problems)}")
    print("nothing was lost")


if __name__ == "__main__":
    main()
