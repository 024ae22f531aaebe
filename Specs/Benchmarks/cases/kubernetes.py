"""The store's share of a fixed workload of a real kube-apiserver."""
import base64
import contextlib
import http.client
import json
import random
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor

from local_cluster import free_ports

WRITERS = 16
NAMESPACE = "/api/v1/namespaces/default"
FILL = base64.b64encode(random.Random(1).randbytes(1500)).decode()
KINDS = {
    "configmaps": {"data": {"a": FILL}},
    "secrets": {"data": {"a": FILL}},
    "pods": {"spec": {"containers": [{"name": "c", "image": "none", "args": [FILL]}]}},
    "events": {"involvedObject": {"kind": "Pod", "namespace": "default", "name": "o0"}, "message": FILL[:200]},
}


def call(link, method, path, body=None):
    content_type = "application/merge-patch+json" if method == "PATCH" else "application/json"
    try:
        link.request(method, path, body and json.dumps(body).encode(), {"Content-Type": content_type})
        response = link.getresponse()
        text = response.read()
    except (OSError, http.client.HTTPException) as error:
        raise RuntimeError(f"{method} {path} failed: {error!r}") from error
    if response.status >= 300:
        raise RuntimeError(f"{method} {path} failed: {text[:300]}")
    return text


@contextlib.contextmanager
def api_server(program, cluster, more_flags=(), store=None):
    """Yields a function that connects to it. `store` is a URL in clear text, to use in place of the members'."""
    members = f"""{','.join(cluster.urls[member] for member in cluster.running)} --etcd-compaction-interval=20s
        --etcd-cafile=ca.crt --etcd-certfile=member.crt --etcd-keyfile=member.key"""
    port, context = free_ports(1)[0], cluster.tls_context()
    flags = f"""--bind-address=127.0.0.1 --advertise-address=127.0.0.1 --secure-port={port} --endpoint-reconciler-type=none
        --etcd-servers={store or members} --client-ca-file=ca.crt --anonymous-auth=false
        --tls-cert-file=member.crt --tls-private-key-file=member.key --cert-dir=. --service-cluster-ip-range=10.96.0.0/24
        --service-account-key-file=member.crt --service-account-signing-key-file=member.key --service-account-issuer=https://127.0.0.1:{port}
        --disable-admission-plugins=ServiceAccount"""

    def connect():
        return contextlib.closing(http.client.HTTPSConnection("127.0.0.1", port, context=context, timeout=70))

    def check_ready():
        if process.poll() is not None:
            raise SystemExit(f"kube-apiserver has exited: {cluster.log('api')[-2000:]}")
        with connect() as link:
            call(link, "GET", "/readyz")
            call(link, "GET", NAMESPACE)

    command = [program, *flags.split(), *more_flags]
    with open(cluster.path("api.log"), "w") as log, subprocess.Popen(command, cwd=cluster.home, stdout=log, stderr=log) as process:
        try:
            cluster.retry(check_ready, pause=0.3)
            yield connect
        finally:
            process.kill()


def write(connect, numbers):
    with connect() as link:
        for number in numbers:
            for kind, content in KINDS.items():
                path, name = f"{NAMESPACE}/{kind}", f"o{number}"
                call(link, "POST", path, {"metadata": {"name": name}, **content})
                call(link, "PATCH", f"{path}/{name}", {"metadata": {"labels": {"patched": "yes"}}})
                call(link, "GET" if number % 5 else "DELETE", f"{path}/{name}")
                if number % 51 == 0:
                    call(link, "GET", f"{path}?limit=200")


def kubernetes(contender):
    """kube-apiserver creates, patches, reads, lists and deletes 3,000 objects of up to 2 KB."""
    each = contender.scaled(750)
    title = f"kube-apiserver, {each * len(KINDS):,} objects"
    with contender.cluster() as cluster, ThreadPoolExecutor(WRITERS) as pool, api_server(contender.options.kube_apiserver, cluster) as connect:
        began = time.monotonic()
        cpu, _ = cluster.cpu_seconds_of(lambda: list(pool.map(lambda first: write(connect, range(first, each, WRITERS)), range(WRITERS))))
        yield title, "Duration, s", time.monotonic() - began
        yield title, "CPU time of the store, s", cpu
        yield title, "Peak resident memory, MB", cluster.resident_mb("VmHWM")
