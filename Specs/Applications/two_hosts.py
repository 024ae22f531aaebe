"""Two hosts, each with a member of a pair, Patroni and PostgreSQL. The arbiter is etcd, on a third address."""
import itertools
import json
import os
import signal
import time

from applications import Patroni
from cluster import ADDRESSES, HOSTS, Cluster, require, run, send, until

ARBITER = f"http://{ADDRESSES[2]}"

# Longer than the TTL of Patroni's leader key, so that the survivor has to renew it.
ALONE_SECONDS = 35


class Pair(Cluster):
    hosts = HOSTS[:2]
    init_flags = [f"--arbiter={ARBITER}/pairs"]

    def start_arbiter(self):
        run("ip", "address", "add", f"{HOSTS[2]}/32", "dev", "lo")
        self.spawn(
            "arbiter", "/usr/bin/etcd", f"--listen-client-urls={ARBITER}", f"--advertise-client-urls={ARBITER}",
            "--listen-peer-urls=http://127.0.0.1:2390")

    def await_state(self, state, members=(0, 1)):
        gauge = f'actor_etcd_pair_state{{state="{state}"}} 1'
        until(f"the state '{state}'", lambda: all(gauge in self.get(member, "/metrics") for member in members))

    def make_leader(self, member):
        members = json.loads(self.ctl("member", "list", "-w", "json"))["members"]
        self.ctl("move-leader", next(f"{one['ID']:x}" for one in members if one["name"] == f"m{member}"))

    def power_off(self, member):
        """The host goes silent first, so that nobody learns of its processes' end."""
        rules = "".join(f"ip {address} {HOSTS[member]} drop;" for address in ("saddr", "daddr"))
        run("nft", f"table ip cut {{ chain in {{ type filter hook prerouting priority raw; {rules} }}; }}")
        self.stop(member, signal.SIGKILL)


class PatroniOnPair(Patroni):
    hosts = Pair.hosts
    rows = 0

    def sql(self, host, statement):
        return run("psql", "-h", self.home, "-p", str(5432 + host), "-U", "postgres", "-Atc", statement).strip()

    def insert(self, host):
        self.sql(host, "create table if not exists changes (n int); insert into changes values (1)")
        self.rows += 1

    def await_rows(self):
        """Replication is asynchronous, so only rows that both hosts have must survive."""
        for host in (0, 1):
            until(f"every row on host {host}", lambda: self.sql(host, "select count(*) from changes") == str(self.rows))

    def lose(self, lost):
        survivor = 1 - lost
        logged, began = len(self.cluster.log(f"patroni{survivor}")), time.monotonic()
        self.cluster.power_off(lost)
        self.processes[lost].kill()
        self.processes[lost].wait()
        until("the survivor to be the primary", lambda: self.sql(survivor, "select pg_is_in_recovery()") == "f")
        self.insert(survivor)
        print(f"  a row was written after {time.monotonic() - began:.0f} s; load average {os.getloadavg()[0]:.1f}")
        self.cluster.await_state("alone", [survivor])
        for _ in range(ALONE_SECONDS):
            time.sleep(1)
            self.insert(survivor)
        send(self.api(survivor), "GET", "/primary")

        self.cluster.heal()
        self.launch(lost, "replica")
        self.cluster.await_state("protected")
        self.await_rows()
        require("demot" not in self.cluster.log(f"patroni{survivor}")[logged:].lower(), "the survivor was demoted")


def check_two_hosts(pair):
    pair.start_arbiter()
    pair.await_state("protected")
    patroni, primary = PatroniOnPair(pair), 0
    patroni.insert(primary)
    patroni.await_rows()
    for member, database in itertools.product(("leader", "follower"), ("replica", "primary")):
        lost = primary if database == "primary" else 1 - primary
        pair.make_leader(lost if member == "leader" else 1 - lost)
        pair.await_state("protected")
        print(f"{time.strftime('%X')} losing host {lost}, with the pair's {member} and Patroni's {database}")
        patroni.lose(lost)
        primary = 1 - lost
    print("Patroni survived the loss of either host")
