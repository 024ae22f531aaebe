"""A machine for kubeadm: Linux namespaces, and a stand-in for the kubelet that runs static pods as processes."""
import base64
import contextlib
import ctypes
import hashlib
import http.client
import http.server
import json
import os
import shutil
import ssl
import subprocess
import threading
import time
from pathlib import Path

import yaml

from control_plane import status_of
from image import kill, run, spawn
from node import background

PODS = '/api/v1/namespaces/kube-system/pods'
RESTART_DELAY_SECONDS = 5

# The preflight phase needs a container runtime, and loads kernel modules.
KUBEADM = '''#!/bin/sh
case "$1 $2" in 'init --'* | 'join '* | 'upgrade '*) set -- "$@" --skip-phases=preflight ;; esac
exec {} "$@"
'''


def kubernetes(version, program):
    return Path(os.environ['KUBE_VERSIONS']) / f'kubernetes-server-{version.lstrip("v")}/bin' / program


class Api:
    def __init__(self, kubeconfig):
        config = yaml.safe_load(kubeconfig.read_text())
        user, cluster = config['users'][0]['user'], config['clusters'][0]['cluster']
        identity = kubeconfig.with_suffix('.pem')
        identity.write_bytes(b''.join(base64.b64decode(user[f'client-{part}-data']) for part in ('certificate', 'key')))
        self.tls = ssl.create_default_context(cadata=base64.b64decode(cluster['certificate-authority-data']).decode())
        self.tls.load_cert_chain(identity)

    def request(self, address, method, path, body=None, timeout=10):
        """Returns the status, which is 0 without a response, and the body."""
        kind = 'application/merge-patch+json' if method == 'PATCH' else 'application/json'
        connection = http.client.HTTPSConnection(address, 6443, context=self.tls, timeout=timeout)
        try:
            connection.request(method, path, body and json.dumps(body), {'Content-Type': kind})
            response = connection.getresponse()
            return response.status, response.read()
        except (OSError, http.client.HTTPException):
            return 0, b''
        finally:
            connection.close()


class Healthy(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200)
        self.end_headers()

    def log_message(self, *_):
        pass


class StaticPod:
    """One run of a manifest's container. Only etcd is probed, and confined to its volumes."""

    def __init__(self, machine, text):
        self.machine, self.text, self.manifest = machine, text, yaml.safe_load(text)
        self.container = self.manifest['spec']['containers'][0]
        self.name, self.tag = self.container['name'], self.container['image'].split(':')[-1]
        self.is_mirrored, self.liveness_passes = False, 0
        self.process = spawn(machine.work / f'{machine.name}.{self.name}.log', self.command())
        if self.name == 'etcd':
            background(self.probe)

    def command(self):
        program, *flags = self.container['command']
        if self.name != 'etcd':
            return self.machine.command(kubernetes(self.tag, program), *flags)
        paths = {volume['name']: volume['hostPath']['path'] for volume in self.manifest['spec']['volumes']}
        mounts = {one['mountPath']: self.machine.path(paths[one['name']]) for one in self.container['volumeMounts']}
        for directory in mounts.values():
            directory.mkdir(exist_ok=True)
        return self.machine.image.command([program, *flags], mounts)

    def probe(self):
        kind, failures = 'startupProbe', 0
        ports = {port['name']: port['containerPort'] for port in self.container['ports']}
        time.sleep(self.container[kind]['initialDelaySeconds'])
        while self.process.poll() is None:
            probe = self.container[kind]
            request = probe['httpGet']
            if status_of(request['host'], ports[request['port']], request['path']) == 200:
                self.liveness_passes += kind == 'livenessProbe'
                kind, failures = 'livenessProbe', 0
            else:
                failures += 1
            assert failures < probe['failureThreshold'], f'the {kind} would kill the member {self.machine.name}'
            time.sleep(probe['periodSeconds'])

    def stop(self):
        self.process.terminate()
        with contextlib.suppress(subprocess.TimeoutExpired):
            self.process.wait(30)
        kill(self.process)

    def mirror(self, api):
        """kubeadm finds the members, and learns of a restart, through the pod's copy in the API."""
        name, address = f'{self.name}-{self.machine.name}', self.machine.address
        digest = hashlib.sha256(self.text.encode()).hexdigest()
        pod = yaml.safe_load(self.text)
        pod['metadata']['name'] = name
        pod['metadata'].setdefault('annotations', {}).update(
            {'kubernetes.io/config.hash': digest, 'kubernetes.io/config.mirror': digest})
        pod['spec'].update(nodeName=self.machine.name, tolerations=[{'operator': 'Exists'}])
        api.request(address, 'DELETE', f'{PODS}/{name}', {'gracePeriodSeconds': 0})
        self.is_mirrored = (
            api.request(address, 'POST', PODS, pod)[0] == 201
            and api.request(address, 'PATCH', f'{PODS}/{name}/status', {'status': {'phase': 'Running'}})[0] == 200)


class Machine:
    """Its /etc, /var/lib, /usr/local/bin and home directory are below the test's directory."""

    def __init__(self, work, image, number, kubeadm):
        self.work, self.image, self.name, self.address = work, image, f'm{number}', f'10.0.0.{number}'
        self.pods, self.is_on, self.mirrors_pods, self.lock = {}, True, True, threading.Lock()
        self.member_exits = 0
        shutil.copytree(image.root / 'etc', self.path('/etc'), symlinks=True)
        for directory in ('/var/lib', '/usr/local/bin', '/home'):
            self.path(directory).mkdir(parents=True)
        for name, script in {'kubeadm': KUBEADM.format(kubeadm), 'systemctl': '#!/bin/sh\n'}.items():
            self.path(f'/usr/local/bin/{name}').write_text(script)
            self.path(f'/usr/local/bin/{name}').chmod(0o755)
        self.path('/usr/local/bin/etcdctl').symlink_to(image.library / 'actor-etcd')

        run('ip', 'netns', 'add', self.name)
        run(*f'ip link add name {self.name} up master lan type veth peer name eth0 netns {self.name}'.split())
        run('ip', '-n', self.name, '-batch', '-', input=(
            f'address add {self.address}/24 dev eth0\nlink set eth0 up\nlink set lo up\n'
            'route add default via 10.0.0.10\n'))
        background(self.run_pods)

    def path(self, path):
        return self.work / self.name / path.lstrip('/')

    def command(self, *words):
        steps = [f'mount --no-mtab --bind {self.path(path)} {path}' for path in ('/etc', '/var/lib', '/usr/local/bin')]
        steps += [f'hostname {self.name}', f'cd {self.path("/home")}', 'exec "$@"']
        return ['nsenter', f'--net=/run/netns/{self.name}', 'unshare', '--mount', '--uts',
                'sh', '-c', ' && '.join(steps), 'sh',
                'env', '-i', 'PATH=/usr/local/bin:/usr/bin:/bin', f'HOME={self.path("/home")}', *words]

    def power_off(self):
        """The link goes first, so that the peer sees no connection close."""
        with self.lock:
            self.is_on = False
            run('ip', 'link', 'set', self.name, 'nomaster')
            while self.pods:
                kill(self.pods.popitem()[1].process)

    def power_on(self):
        run('ip', 'link', 'set', self.name, 'master', 'lan')
        self.is_on = True

    def run_pods(self):
        # The threads and processes that this thread starts inherit its network.
        with open(f'/run/netns/{self.name}') as network:
            assert ctypes.CDLL(None).setns(network.fileno(), 0) == 0
        background(http.server.HTTPServer(('127.0.0.1', 10248), Healthy).serve_forever)
        while True:
            for manifest in sorted(self.path('/etc/kubernetes/manifests').glob('*.yaml')):
                with self.lock, contextlib.suppress(FileNotFoundError):
                    if self.is_on and (text := manifest.read_text()):
                        self.sync(manifest.stem, text)
            time.sleep(1)

    def sync(self, name, text):
        if pod := self.pods.get(name):
            has_exited = pod.process.poll() is not None
            self.member_exits += has_exited and name == 'etcd'
            if pod.text == text and not has_exited:
                return
            pod.stop()
            time.sleep(RESTART_DELAY_SECONDS if has_exited else 0)
        self.pods[name] = StaticPod(self, text)

    def report(self, api):
        """Registers the node and its pods. In place of the TLS bootstrap, kubeadm signs the kubelet's certificate."""
        while not self.path('/var/lib/kubelet/config.yaml').exists():
            time.sleep(1)
        if not self.path('/etc/kubernetes/kubelet.conf').exists():
            run(*self.command(
                'sh', '-c', 'kubeadm init phase kubeconfig kubelet --kubernetes-version $(kubeadm version -o short)'))
        node = {'metadata': {'name': self.name, 'labels': {'kubernetes.io/hostname': self.name}}}
        while api.request(self.address, 'POST', '/api/v1/nodes', node)[0] not in (201, 409):
            time.sleep(1)
        while True:
            for pod in list(self.pods.values()):
                if self.mirrors_pods and not pod.is_mirrored:
                    pod.mirror(api)
            time.sleep(1)
