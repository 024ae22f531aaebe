"""Stands in for the scheduler, the kubelet, DNS and Services. Each pod gets a network namespace and a new address."""
import base64
import itertools
import os
import random
import re
import shlex
import socket
import threading
import time
import traceback

from control_plane import ADDRESS, status_of
from image import kill, run, spawn

numbers = itertools.count(10)


def background(work, *arguments):
    def guarded():
        try:
            work(*arguments)
        except BaseException:
            traceback.print_exc()
            os._exit(1)
    threading.Thread(target=guarded, daemon=True).start()


def expand(text, variables):
    """Kubernetes' rules for $(NAME) and $$."""
    return re.sub(r'\$\$|\$\((\w+)\)', lambda match: variables.get(match[1], match[0]) if match[1] else '$', text)


class Pod:
    def __init__(self, node, manifest):
        self.node, self.spec, self.metadata = node, manifest['spec'], manifest['metadata']
        self.name, number = self.metadata['name'], next(numbers)
        self.path, self.network, self.address = f'{node.path}/pods/{self.name}', f'pod{number}', f'10.77.0.{number}'
        self.log = node.work / f'{self.name}.{number}.log'
        self.log.touch()
        self.main = self.spec['containers'][0]
        self.user = self.spec['securityContext']['runAsUser']
        self.process, self.conditions, self.secrets = None, {}, {}
        self.is_deleted = self.is_ready = self.is_gone = False

    def has_logged(self, text):
        return text in self.log.read_text()

    def execute(self, *words):
        return run(*self.command(self.main, words))

    def live(self):
        self.node.api.call('POST', f'{self.path}/binding', {'metadata': {'name': self.name}, 'target': {'name': 'node'}})
        run('ip', 'netns', 'add', self.network)
        run('ip', 'link', 'add', 'name', self.network, 'up', 'master', 'pods', 'type', 'veth', 'peer', 'name', 'eth0', 'netns', self.network)
        run('ip', '-n', self.network, '-batch', '-', input=f'address add {self.address}/24 dev eth0\nlink set eth0 up\nlink set lo up\n')
        self.volumes = {volume['name']: self.prepare(volume) for volume in self.spec['volumes']}
        (self.node.work / f'{self.name}.exec').write_text(shlex.join(self.command(self.main, ['env'])) + ' "$@"')
        for container in self.spec.get('initContainers', []):
            while not self.is_deleted and self.run(container) != 0:
                time.sleep(1)
        self.report('Initialized', True)
        while not self.is_deleted:
            self.run(self.main)
            time.sleep(1)
        run('ip', 'link', 'delete', self.network)
        self.is_gone = True
        self.node.api.request('DELETE', self.path, {'gracePeriodSeconds': 0, 'preconditions': {'uid': self.metadata['uid']}})

    def run(self, container):
        is_off = lambda: self.name in self.node.powered_off
        if is_off():
            return None
        process = self.process = spawn(self.log, self.command(container))
        while process.poll() is None and not self.is_deleted and not is_off():
            if container is self.main:
                self.is_ready = self.probe('startupProbe') and self.probe('readinessProbe')
                self.report('Ready', self.is_ready)
            time.sleep(1)
        if process.poll() is None and not is_off():
            self.terminate(container, process)
        kill(process)
        self.is_ready = False
        self.report('Ready', False)
        return process.returncode

    def terminate(self, container, process):
        deadline = time.monotonic() + self.spec['terminationGracePeriodSeconds']
        if 'lifecycle' in container:
            hook = spawn(self.log, self.command(container, container['lifecycle']['preStop']['exec']['command']))
            while hook.poll() is None and process.poll() is None and time.monotonic() < deadline:
                time.sleep(.1)
            assert not hook.poll(), f'the preStop hook of {self.name} failed: see {self.log}'
            kill(hook)
        process.terminate()
        process.wait(max(2, deadline - time.monotonic()))

    def probe(self, kind):
        request = self.main[kind]['httpGet']
        port = next(port['containerPort'] for port in self.main['ports'] if port['name'] == request['port'])
        return status_of(self.address, port, request['path']) == 200

    def report(self, condition, holds):
        if self.conditions.get(condition, {}).get('status') != str(holds):
            self.conditions[condition] = {'type': condition, 'status': str(holds), 'lastTransitionTime': time.strftime('%FT%TZ', time.gmtime())}
            status = {'phase': 'Running', 'podIP': self.address, 'conditions': list(self.conditions.values())}
            self.node.api.call('PATCH', f'{self.path}/status', {'status': status})

    def secret(self, name):
        """A pod keeps the content that it started with, as its variables do."""
        if name not in self.secrets:
            self.secrets[name] = self.node.secret(name)
        return self.secrets[name]

    def project(self, source):
        if secret := source.get('secret'):
            if secret.get('optional') and self.node.api.request('GET', f'{self.node.path}/secrets/{secret["name"]}')[0] == 404:
                return {}
            return {item['path']: self.secret(secret['name'])[item['key']] for item in secret['items']}
        fields = {f"metadata.annotations['{key}']": value for key, value in self.metadata['annotations'].items()}
        return {item['path']: fields[item['fieldRef']['fieldPath']] for item in source['downwardAPI']['items']}

    def prepare(self, volume):
        directory, files, mode = self.node.work / self.network / volume['name'], {}, 0o444
        if source := volume.get('persistentVolumeClaim'):
            directory = self.node.volume(source['claimName'])
        elif source := volume.get('configMap'):
            files, mode = self.node.get(f'configmaps/{source["name"]}')['data'], source['defaultMode']
        elif source := volume.get('secret'):
            files, mode = self.secret(source['secretName']), source['defaultMode']
        elif volume['name'].startswith('kube-api-access'):
            token = self.node.api.call('POST', f'{self.node.path}/serviceaccounts/{self.spec["serviceAccountName"]}/token', {'spec': {}})
            files = {'token': token['status']['token'], 'ca.crt': (self.node.api.pki / 'ca.crt').read_text()}
        elif source := volume.get('projected'):
            files = {path: text for part in source['sources'] for path, text in self.project(part).items()}
            mode = source['defaultMode']
        directory.mkdir(parents=True, exist_ok=True)
        for path, permissions in [(directory, 0o2770), *((directory / name, mode) for name in files)]:
            if path != directory:
                path.write_text(files[path.name])
            os.chown(path, 0, self.spec['securityContext']['fsGroup'])
            path.chmod(permissions)
        return directory

    def command(self, container, words=None):
        fields = {'metadata.name': self.name, 'metadata.namespace': self.metadata['namespace'], 'status.podIP': self.address}
        variables = {'KUBERNETES_SERVICE_HOST': ADDRESS, 'KUBERNETES_SERVICE_PORT': '6443'}
        for source in container.get('envFrom', []):
            variables.update(self.secret(source['secretRef']['name']))
        for variable in container['env']:
            source = variable.get('valueFrom', {})
            variables[variable['name']] = (
                fields[source['fieldRef']['fieldPath']] if 'fieldRef' in source
                else self.secret(source['secretKeyRef']['name'])[source['secretKeyRef']['key']] if source
                else expand(variable['value'], variables))
        words = words or [expand(word, variables) for word in container['command'] + container.get('args', [])]
        mounts = {mount['mountPath']: self.volumes[mount['name']] for mount in container['volumeMounts']}
        return self.node.image.command(words, mounts, variables, self.network, self.user)


class Node:
    """Runs the pods of one namespace. A pod whose name is in powered_off is killed, and runs no hook."""

    def __init__(self, work, image, api, namespace, service):
        self.work, self.image, self.api, self.namespace = work, image, api, namespace
        self.path, self.pods, self.powered_off = f'/api/v1/namespaces/{namespace}', {}, set()
        self.hosts, self.is_closed = {}, False
        self.add_service(service)
        background(self.watch)

    def add_host(self, name):
        address = self.hosts[name] = f'10.77.0.{next(numbers)}'
        run('ip', 'address', 'add', f'{address}/24', 'dev', 'pods')
        return address

    def add_service(self, name):
        def targets():
            selector = self.get(f'services/{name}')['spec']['selector'].items()
            return [pod for pod in list(self.pods.values())
                    if pod.is_ready and not pod.is_deleted and selector <= pod.metadata['labels'].items()]
        address = self.add_host(f'{name}.{self.namespace}.svc.cluster.local')
        background(self.serve, socket.create_server((address, 2379)), targets)
        return address

    def secret(self, name):
        return {key: base64.b64decode(value).decode() for key, value in self.get(f'secrets/{name}')['data'].items()}

    def get(self, path):
        return self.api.call('GET', f'{self.path}/{path}')

    def volume(self, claim):
        return self.work / 'volumes' / self.get(f'persistentvolumeclaims/{claim}')['metadata']['uid']

    def watch(self):
        domain = f'{self.namespace}.svc.cluster.local'
        while not self.is_closed:
            for manifest in self.get('pods')['items']:
                pod = self.pods.get(manifest['metadata']['name'])
                if not pod or pod.metadata['uid'] != manifest['metadata']['uid']:
                    pod = self.pods[manifest['metadata']['name']] = Pod(self, manifest)
                    background(pod.live)
                pod.is_deleted = 'deletionTimestamp' in manifest['metadata']
            hosts = {f'{pod.name}.{pod.spec["subdomain"]}.{domain}': pod.address for pod in self.pods.values() if not pod.is_gone}
            self.image.set_hosts({**hosts, **self.hosts})
            time.sleep(.5)

    def serve(self, listener, targets):
        while True:
            background(self.forward, listener.accept()[0], targets)

    def forward(self, client, targets):
        def copy(source, target):
            try:
                while data := source.recv(65536):
                    target.sendall(data)
                target.shutdown(socket.SHUT_WR)
            except OSError:
                pass
        try:
            with client, socket.create_connection((random.choice(targets()).address, 2379)) as server:
                background(copy, client, server)
                copy(server, client)
        except (IndexError, OSError, RuntimeError):
            pass
