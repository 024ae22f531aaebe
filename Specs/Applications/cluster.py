"""Three members from `actor-etcd init`, and their faults. They need private network and mount namespaces."""
import contextlib
import http.client
import json
import os
import ssl
import subprocess
import time
from pathlib import Path

HOSTS = ["10.0.0.1", "10.0.0.2", "10.0.0.3"]
ADDRESSES = [f"{host}:2379" for host in HOSTS]
URLS = [f"https://{address}" for address in ADDRESSES]
FRONT = "10.0.0.10"
NAME = "etcd.internal"
FIRST_GROUP = 5000

# The caller's proxies and ETCD_ settings must not reach the programs.
ENVIRONMENT = {name: value for name, value in os.environ.items() if name == "PATH" or name.startswith("DOTNET_")}


class Failure(Exception):
    pass


def require(holds, problem):
    if not holds:
        raise Failure(problem)


def until(what, holds, seconds=120):
    deadline, cause = time.monotonic() + seconds, ""
    while time.monotonic() < deadline:
        try:
            if result := holds():
                return result
        except (Failure, OSError, http.client.HTTPException) as error:
            cause = f": {error}"
        time.sleep(0.5)
    raise Failure(f"waited {seconds} s for {what}{cause}")


def run(*command, env=None, text=""):
    done = subprocess.run(
        command, env={**ENVIRONMENT, **(env or {})}, input=text, capture_output=True, text=True, timeout=600)
    require(done.returncode == 0, f"{command[0]} failed: {done.stderr[-1000:]}")
    return done.stdout


def send(address, method, path, body=None, headers=None, tls=None, timeout=10):
    link = (http.client.HTTPSConnection(address, context=tls, timeout=timeout) if tls
            else http.client.HTTPConnection(address, timeout=timeout))
    link.request(method, path, body and json.dumps(body), {"Content-Type": "application/json", **(headers or {})})
    response = link.getresponse()
    if response.status >= 300:
        raise Failure(f"{address}{path}: {response.status} {response.read(300)}")
    return response


class User:
    def __init__(self, name, folder):
        self.name = name
        self.ca, self.cert, self.key = (f"{folder}/{file}.pem" for file in ("ca", "client", "client-key"))
        self.password = (folder / "password").read_text().strip() if (folder / "password").exists() else None
        self.tls = ssl.create_default_context(cafile=self.ca)
        self.tls.load_cert_chain(self.cert, self.key)


class Cluster:
    """`tools` is actor-etcd, and `server` may also be etcd."""
    hosts = HOSTS
    init_flags = []

    def __init__(self, server, tools, home, logs, balancer=None):
        self.server, self.tools, self.home, self.logs, self.members = server, tools, home, logs, {}
        self.folder = home / "cluster"
        self.balancer = balancer
        self.addresses = [f"{FRONT}:2379"] if balancer else ADDRESSES[:len(self.hosts)]
        self.urls = [f"https://{address}" for address in self.addresses]
        members = (f"--member=m{n}={host}" for n, host in enumerate(self.hosts))
        run(tools, "init", *members, *self.init_flags, f"--san={FRONT}", f"--san={NAME}", "--out", self.folder)
        self.root = User("root", self.folder / "admin")
        run("ip", "link", "set", "lo", "up")
        for member, host in enumerate(self.hosts):
            run("ip", "address", "add", f"{host}/32", "dev", "lo")
            run("mount", "--mkdir", "-t", "tmpfs", "-o", "size=400m", "volume", home / f"m{member}")

            # etcd does not dial from its own address, which its certificate and an isolation depend on.
            rule = f"meta skgid {FIRST_GROUP + member} tcp dport 2380 snat to {host};"
            run("nft", f"table ip peers {{ chain out {{ type nat hook postrouting priority 0; {rule} }}; }}")
        self.heal()
        self.ctl("user", "add", "root", "--no-password")
        self.ctl("user", "grant-role", "root", "root")
        self.ctl("auth", "enable")
        if balancer:
            self._start_balancer()

    def spawn(self, name, *command, env=None, **options):
        with open(self.logs / f"{name}.log", "a") as log:
            env = {**ENVIRONMENT, "HOME": str(self.home), **(env or {})}
            return subprocess.Popen(command, cwd=self.home, env=env, stdout=log, stderr=log, **options)

    def log(self, name):
        return (self.logs / f"{name}.log").read_text(errors="replace")

    def ctl(self, *arguments, text=""):
        urls = ",".join(URLS[:len(self.hosts)])
        return run(
            self.tools, "ctl", f"--endpoints={urls}", f"--cacert={self.root.ca}", f"--cert={self.root.cert}",
            f"--key={self.root.key}", "--dial-timeout=30s", "--command-timeout=30s", *arguments, text=text)

    def put(self, key, value):
        until(f"a put of {key}", lambda: self.ctl("put", key, text=value))

    def add_user(self, name, prefix, password_login=False):
        run(self.tools, "init", "client", name, "--out", self.folder, *["--password-login"] * password_login)
        user = User(name, self.folder / "clients" / name)
        self.ctl("role", "add", name)
        self.ctl("role", "grant-permission", name, "--prefix", "readwrite", prefix)
        self.ctl("user", "add", name, f"--new-user-password={user.password}" if password_login else "--no-password")
        self.ctl("user", "grant-role", name, name)
        return user

    def get(self, member, path):
        return send(ADDRESSES[member], "GET", path, tls=self.root.tls).read().decode()

    def leader(self):
        def leaders():
            return [member for member in self.members if "etcd_server_is_leader 1" in self.get(member, "/metrics")]
        return until("a leader", leaders)[0]

    def heal(self):
        """Ends every fault, and waits until all members serve."""
        run("nft", "table ip cut; delete table ip cut")
        for member in range(len(self.hosts)):
            (self.home / f"m{member}/filler").unlink(missing_ok=True)
            if member not in self.members or self.members[member].poll() is not None:
                self.members[member] = self.spawn(
                    f"m{member}", self.server, env=self._settings(member), group=FIRST_GROUP + member)
        for member in self.members:
            until(f"m{member} to serve", lambda: self.get(member, "/health"))

    def stop(self, member, signal):
        self.members[member].send_signal(signal)
        self.members[member].wait()

    def isolate(self, member):
        rules = "".join(
            f"ip {address} {HOSTS[member]} tcp {port} 2380 drop;"
            for address in ("saddr", "daddr") for port in ("sport", "dport"))
        run("nft", f"table ip cut {{ chain in {{ type filter hook prerouting priority raw; {rules} }}; }}")

    def fill_disk(self, member):
        """Another program takes the space, and writes use up what the member had allocated."""
        def is_full():
            with open(self.home / f"m{member}/filler", "ab", buffering=0) as filler, contextlib.suppress(OSError):
                while True:
                    filler.write(bytes(1 << 20))
            self.put("ballast", "x" * 1_000_000)
            return self.members[member].poll() is not None or 'reason="full_disk"} 1' in self.get(member, "/metrics")
        until(f"m{member} to notice its full disk", is_full, seconds=300)

    def _start_balancer(self):
        run("ip", "address", "add", f"{FRONT}/32", "dev", "lo")
        run(self.tools, "init", "proxy", f"lb={FRONT}", f"--san={NAME}", "--out", self.folder)
        self.spawn(
            "balancer", Path(__file__).resolve().with_name("balancer.py"), self.balancer, f"--ours={self.tools}",
            f"--folder={self.folder}/clients/lb", f"--check={'/readyz' if self.server == self.tools else '/health'}")
        until("the balancer", lambda: send(self.addresses[0], "GET", "/version", tls=self.root.tls), seconds=30)

    def _settings(self, member):
        folder = self.folder / f"m{member}"
        text = Path(folder, "etcd.conf").read_text().replace("/etc/etcd", str(folder))
        lines = (line.split("=", 1) for line in text.splitlines() if line.startswith("ETCD_"))
        return {
            **{name: value.strip('"') for name, value in lines},
            "ETCD_DATA_DIR": f"{self.home}/m{member}/data",
        }
