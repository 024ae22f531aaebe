"""Members of etcd or ActorEtcd as processes on loopback, with mutual TLS, for the benchmarks beside this file."""
import argparse
import base64
import contextlib
import http.client
import json
import os
import shutil
import signal
import socket
import ssl
import subprocess
import tempfile
import time


def free_ports(count):
    """Below the ephemeral range, so that no outgoing connection takes one while its member is down."""
    ports = []
    first = int(os.environ.get("ACTOR_ETCD_SPECS_FIRST_PORT", 12000 + os.getpid() % 500 * 20))
    for port in range(first, 65536):
        with socket.socket() as probe:
            try:
                probe.bind(("127.0.0.1", port))
            except OSError:
                continue
        ports.append(port)
        if len(ports) == count:
            return ports
    raise SystemExit("no free ports")


def program(name):
    if not (path := shutil.which(name)):
        raise argparse.ArgumentTypeError(f"{name} is not a program")
    return os.path.abspath(path)


def encode(text):
    return base64.b64encode(text.encode()).decode()


class Processes:
    """Servers with a directory of their own. Each has a number, and its log is m<number>.log there."""

    def __init__(self):
        self.home = tempfile.mkdtemp(prefix="actor-etcd-benchmark-")
        self.running = {}
        self._has_ended = False

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.end()
        shutil.rmtree(self.home)

    def path(self, name):
        return os.path.join(self.home, name)

    def launch(self, member, command, variables=()):
        if self._has_ended:  # Another thread may be in the middle of a restart.
            raise ChildProcessError(f"m{member} was not started, because the run has ended")
        with open(self.path(f"m{member}.log"), "a") as log:
            self.running[member] = subprocess.Popen(
                command, cwd=self.home, env={**os.environ, **dict(variables)}, stdout=log, stderr=log)

    def kill(self, member, how=signal.SIGKILL, seconds=None):
        process = self.running.pop(member)
        process.send_signal(how)
        try:
            process.wait(seconds)
        finally:
            process.kill()

    def end(self):
        self._has_ended = True
        for member in list(self.running):
            self.kill(member)

    def check_running(self):
        for member, process in list(self.running.items()):
            if process.poll() is not None:
                last_words = self.log(f"m{member}")[-2000:]
                raise ChildProcessError(f"m{member} has exited with {process.returncode}: {last_words}")

    def retry(self, work, seconds=120, pause=0.1):
        """Repeats `work` while it raises RuntimeError, unless a member has exited."""
        deadline = time.monotonic() + seconds
        while time.monotonic() < deadline:
            with contextlib.suppress(RuntimeError):
                return work()
            self.check_running()
            time.sleep(pause)
        return work()

    def log(self, name):
        with open(self.path(f"{name}.log")) as log:
            return log.read()

    def run(self, command, with_stderr=False):
        done = subprocess.run(command, cwd=self.home, capture_output=True, text=True)
        if done.returncode:
            raise RuntimeError(f"{' '.join(command[:3])} failed: {done.stderr[-500:]}{done.stdout[-500:]}")
        return done.stdout + done.stderr if with_stderr else done.stdout


class LocalCluster(Processes):
    """Up to three members. `tools` is a published actor-etcd, which supplies the clients."""

    def __init__(self, server, tools, flags=(), client_tls=True, peer_tls=True):
        super().__init__()
        self.server, self.tools, self.flags = server, tools, list(flags)
        ports = free_ports(9)
        self.ports, self.spare_ports = ports[:3], ports[6:]
        self.urls = [f"{'https' if client_tls else 'http'}://127.0.0.1:{port}" for port in self.ports]
        self.peer_urls = self.listen_peer_urls = [
            f"{'https' if peer_tls else 'http'}://127.0.0.1:{port}" for port in ports[3:6]]
        self.client_flags = ["--cacert=ca.crt", "--cert=member.crt", "--key=member.key"] if client_tls else []
        for prefix in (prefix for prefix, has_tls in (("peer-", peer_tls), ("", client_tls)) if has_tls):
            self.flags += [f"--{prefix}{flag}" for flag in (
                "cert-file=member.crt", "key-file=member.key", "trusted-ca-file=ca.crt", "client-cert-auth")]
        self._issue_certificates()

    def identity(self, member, size=3):
        """The flags that a server shares with its restore."""
        cluster = ",".join(f"m{other}={self.peer_urls[other]}" for other in range(size))
        return [f"--name=m{member}", f"--data-dir=m{member}", f"--initial-cluster={cluster}",
                f"--initial-advertise-peer-urls={self.peer_urls[member]}"]

    def start(self, member, size=3, state="new", flags=(), launcher=()):
        self.launch(member, [
            *launcher, self.server, *self.identity(member, size), f"--initial-cluster-state={state}",
            f"--listen-client-urls={self.urls[member]}", f"--advertise-client-urls={self.urls[member]}",
            f"--listen-peer-urls={self.listen_peer_urls[member]}", *self.flags, *flags])

    def command(self, tool, arguments, members):
        endpoints = ",".join(self.urls[member] for member in (self.running if members is None else members))
        return [self.tools, tool, *arguments.split(), f"--endpoints={endpoints}", *self.client_flags]

    def ctl(self, arguments, members=None):
        return self.run(self.command("ctl", arguments, members))

    def bench(self, arguments, members=None):
        return json.loads(self.run(self.command("bench", f"{arguments} --json", members)))

    def await_ready(self, members=None):
        self.retry(lambda: self.run(self.command("bench", "ready --timeout 10", members)), seconds=3600)

    def post(self, member, path, body, timeout=3):
        """One request to the JSON gateway."""
        return json.loads(self._request(member, "POST", f"/v3/{path}", json.dumps(body).encode(), timeout))

    def get(self, member, path, timeout=10):
        return self._request(member, "GET", path, None, timeout).decode()

    def _request(self, member, method, path, body, timeout):
        """On a new connection in clear text."""
        try:
            with contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.ports[member], timeout=timeout)) as link:
                link.request(method, path, body)
                response = link.getresponse()
                text = response.read()
        except (OSError, http.client.HTTPException) as error:
            raise RuntimeError(f"{path} failed: {error!r}") from error
        if response.status != 200:
            raise RuntimeError(f"{path} failed: {text[:200]}")
        return text

    def tls_context(self):
        context = ssl.create_default_context(cafile=self.path("ca.crt"))
        context.verify_flags &= ~ssl.VERIFY_X509_STRICT  # The CA has no key usage extension.
        context.load_cert_chain(self.path("member.crt"), self.path("member.key"))
        return context

    def statuses(self):
        return {self.urls.index(entry["Endpoint"]): entry["Status"] for entry in json.loads(self.ctl("endpoint status -w json"))}

    def leader(self):
        return next(member for member, status in self.statuses().items() if status["leader"] == status["header"]["member_id"])

    def cpu_seconds(self):
        # A process's CPU-time clock, as clock_getcpuclockid names it. /proc counts only in steps of 10 ms.
        return sum(time.clock_gettime(~process.pid << 3 | 2) for process in self.running.values())

    def cpu_seconds_of(self, work):
        before = self.cpu_seconds()
        result = work()
        return self.cpu_seconds() - before, result

    def resident_mb(self, field="VmRSS"):
        """The mean over the members."""
        total = 0
        for process in self.running.values():
            with open(f"/proc/{process.pid}/status") as status:
                total += next(int(line.split()[1]) for line in status if line.startswith(f"{field}:"))
        return total * 1024 / 1e6 / len(self.running)

    def _issue_certificates(self):
        """RSA 2048, as kubeadm issues them."""
        with open(self.path("extensions"), "w") as extensions:
            extensions.write("subjectAltName=IP:127.0.0.1\nextendedKeyUsage=serverAuth,clientAuth\n")
        for arguments in (
                "req -x509 -newkey rsa:2048 -nodes -subj /CN=ca -days 2 -keyout ca.key -out ca.crt",
                "req -newkey rsa:2048 -nodes -subj /CN=member -keyout member.key -out request",
                "x509 -req -in request -CA ca.crt -CAkey ca.key -CAcreateserial -days 2 -extfile extensions -out member.crt"):
            self.run(["openssl", *arguments.split()])
