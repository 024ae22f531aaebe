#!/usr/bin/env python3
"""
Runs client libraries and real applications on a cluster from `init`, with TLS and users. The libraries move large
values and events. The applications must keep working, and keep their leadership and watches, through each fault.
Needs root, micromamba and Specs/install.sh.
"""
import argparse
import itertools
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from applications import APPLICATIONS
from balancer import ENDING_TLS, PASSING_TLS
from cluster import HOSTS, NAME, Cluster, Failure, require, run
from every_request import check_requests
from two_hosts import Pair, check_two_hosts

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[1]
LIBRARIES = {
    "go": [ROOT / "Specs/Processes/Conformance/ClientLibraries/go.sh", "run", HERE / "large.go"],
    "python": ["/usr/bin/python3", HERE / "large.py"],
    "node": ["node", HERE / "large.js"],
}

# Longer than Patroni's cycle plus its retries, and than Vault's lock.
FAULT_SECONDS = 25

# The manual asks for this many seconds between restarts, in which nginx takes a member back.
NGINX_FAIL_TIMEOUT = 10

# Most faults hit each member in turn, because an application may be using any of them.
FAULTS = {
    "restart": lambda cluster, member: cluster.stop(member, signal.SIGTERM),
    "kill-leader": lambda cluster, member: cluster.stop(member, signal.SIGKILL),
    "isolate": Cluster.isolate,
    "full-disk": Cluster.fill_disk,
}


def parse_options():
    parser = argparse.ArgumentParser(description=__doc__)
    programs = ["requests", *LIBRARIES, *APPLICATIONS]
    parser.add_argument("--ours", required=True, type=os.path.abspath, help="the actor-etcd executable")
    parser.add_argument("--server", type=os.path.abspath, help="another executable for the members")
    parser.add_argument("--programs", nargs="+", choices=programs, default=programs)
    parser.add_argument("--faults", nargs="*", choices=list(FAULTS), default=list(FAULTS))
    parser.add_argument("--through", choices=PASSING_TLS + ENDING_TLS, help="give the programs only this address")
    parser.add_argument("--fault-seconds", type=int, default=FAULT_SECONDS)
    parser.add_argument("--pair", action="store_true", help="instead, run Patroni on two hosts and lose each")
    parser.add_argument("--home", type=Path, help=argparse.SUPPRESS)
    options = parser.parse_args()
    if options.through in ENDING_TLS:
        # A certificate names no user then, and etcd3gw needs a member's own HTTP chunks.
        unfit = ["python", *(name for name, kind in APPLICATIONS.items() if not kind.has_password)]
        options.programs = [name for name in options.programs if name not in unfit]
    return options


def check_libraries(cluster, names):
    """Each writes three values of 1 MB, reads them in one response, and watches their deletion with the old values."""
    user = cluster.add_user("library", "/large/", password_login=True)
    address = cluster.addresses[0].partition(":")[0]
    (cluster.home / "hosts").write_text(f"{Path('/etc/hosts').read_text()}\n{address} {NAME}\n")
    run("mount", "--no-mtab", "--bind", cluster.home / "hosts", "/etc/hosts")
    for name in names:
        # Its gRPC sends the host as the TLS server name, for which Node.js refuses an address.
        host = NAME if name == "node" else address
        printed = run(
            *LIBRARIES[name], host, user.ca, user.cert, user.key, user.name, user.password,
            env={"NODE_PATH": str(ROOT / ".cache/npm/node_modules")})
        require(printed.split() == ["read"] * 3 + ["put"] * 3 + ["deleted"] * 3, f"{name} printed: {printed[:300]}")
        print(f"{name}: large values and events arrive")


def check_applications(cluster, applications, faults, seconds):
    changes = itertools.count(1)

    def check(is_isolated=False):
        change = next(changes)
        with ThreadPoolExecutor() as pool:
            list(pool.map(lambda one: (one.works_during_isolation if is_isolated else one.works)(change), applications))
        for application in applications:
            application.is_undisturbed()

    check()
    for fault in faults:
        for member in [cluster.leader()] if fault == "kill-leader" else range(len(HOSTS)):
            print(f"{time.strftime('%X')} {fault}: m{member}, while m{cluster.leader()} leads")
            FAULTS[fault](cluster, member)
            if fault != "restart":
                time.sleep(seconds)
                check(is_isolated=fault == "isolate")
            cluster.heal()
            if cluster.balancer == "nginx":
                time.sleep(NGINX_FAIL_TIMEOUT)
            check()
    for application in applications:
        application.works_after_all_faults()
    print("every application kept working")


def run_in_namespaces(kinds):
    """No program reaches a network, and none outlives the run."""
    for kind in kinds:
        if kind.package and not (kind.prefix() / "bin").is_dir():
            print(f"installing {kind.package}")
            create = ["micromamba", "create", "-y", "-q", "-p", kind.prefix(), "-c", "conda-forge", kind.package]
            subprocess.run(create, check=True)
    with tempfile.TemporaryDirectory(prefix="actor-etcd-applications-") as home:
        unshare = ["unshare", "--net", "--ipc", "--pid", "--mount-proc", "--kill-child"]
        return subprocess.call([*unshare, sys.executable, "-u", *sys.argv, "--home", home])


def main():
    options = parse_options()
    kinds = [kind for name, kind in APPLICATIONS.items() if name in options.programs]
    if not options.home:
        return run_in_namespaces([] if options.pair else kinds)
    logs = ROOT / ".cache" / ("two-hosts" if options.pair else f"applications/{options.through or 'direct'}")
    shutil.rmtree(logs, ignore_errors=True)
    logs.mkdir(parents=True)
    try:
        run("mount", "-t", "tmpfs", "-o", "mode=755", "home", options.home)
        if options.pair:
            check_two_hosts(Pair(options.ours, options.ours, options.home, logs))
            return 0
        cluster = Cluster(options.server or options.ours, options.ours, options.home, logs, options.through)
        if "requests" in options.programs:
            check_requests(cluster)
        if libraries := [name for name in options.programs if name in LIBRARIES]:
            check_libraries(cluster, libraries)
        if kinds:
            print("starting the applications")
            check_applications(cluster, [kind(cluster) for kind in kinds], options.faults, options.fault_seconds)
    except Failure as failure:
        return f"FAILED: {failure}; the logs are in {logs}"
    return 0


if __name__ == "__main__":
    sys.exit(main())
