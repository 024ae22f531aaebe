"""One Helm release in a namespace that enforces the restricted Pod Security Standard."""
import base64
import json
import os
import shutil
import time

from image import PACKAGING, run, until
from node import Node
from terminal import Terminal

NAME = 'db-etcd'
SCRIPT = '/etc/etcd/scripts/member.sh'

# This stands in for 'kubectl exec POD -c etcd --'.
EXEC_WITHOUT_KUBELET = 'kubectl() { if [ "$1" = exec ]; then sh "$2.exec" "${@:6}"; else command kubectl "$@"; fi; }'


class Release:
    def __init__(self, work, image, api, namespace):
        self.work, self.api, self.namespace = work / namespace, api, namespace
        self.terminal = Terminal(self.work, api, namespace, EXEC_WITHOUT_KUBELET)
        self.node = Node(self.work, image, api, namespace, NAME)
        self.statefulset = f'/apis/apps/v1/namespaces/{namespace}/statefulsets/{NAME}'
        self.values, self.keys, self.cluster_id = {'image': {'repository': 'registry.example.com/actor-etcd'}}, [], None
        self.started = time.monotonic()

    def helm(self, *arguments):
        return run(os.environ['HELM'], '--kubeconfig', self.api.kubeconfig, '--namespace', self.namespace, *arguments,
                   env={'HOME': str(self.work)})

    def apply(self, *flags, chart=PACKAGING / 'chart', **values):
        (self.work / 'values.json').write_text(json.dumps({**self.values, **values}))
        self.helm('upgrade', '--install', 'db', chart, '--values', self.work / 'values.json', *flags)
        self.values.update(values)

    def chart_of(self, commit):
        archive = self.work / f'{commit}.tar'
        run('git', '-C', PACKAGING.parents[1], 'archive', '--output', archive, f'{commit}:Host/packaging/chart')
        shutil.unpack_archive(archive, self.work / commit)
        return self.work / commit

    def follow(self, page, heading, number, answer=''):
        output = self.terminal.follow(page, heading, number, answer)
        if self.helm('list', '--short').strip():
            self.values = json.loads(self.helm('get', 'values', 'db', '--output', 'json'))
        return output

    def create_secret(self, name, files):
        data = {key: base64.b64encode(text.encode()).decode() for key, text in files.items()}
        self.api.call('POST', f'{self.node.path}/secrets', {'metadata': {'name': name}, 'data': data})

    def scale(self, replicas):
        """As kubectl scale does, without Helm."""
        self.api.call('PATCH', f'{self.statefulset}/scale', {'spec': {'replicas': replicas}})

    def stop(self):
        self.scale(0)
        until('all pods to stop', lambda: not self.node.get('pods')['items'])

    def pod(self, ordinal):
        return self.node.pods[f'{NAME}-{ordinal}']

    def power(self, ordinal, is_on):
        (self.node.powered_off.discard if is_on else self.node.powered_off.add)(f'{NAME}-{ordinal}')
        if not is_on:
            until('the pod to be off', lambda: self.pod(ordinal).process.poll() is not None)

    def delete_pod(self, ordinal):
        pod = self.pod(ordinal)
        self.api.call('DELETE', pod.path)
        return pod

    def replace_pod(self, ordinal):
        old = self.delete_pod(ordinal)
        until('a new pod', lambda: self.pod(ordinal) is not old)

    def delete_volumes(self, *ordinals):
        """The StatefulSet must be stopped."""
        for claim in (f'{self.node.path}/persistentvolumeclaims/data-{NAME}-{ordinal}' for ordinal in ordinals):
            self.api.call('DELETE', claim)
            until('the claim to go', lambda: self.api.request('GET', claim)[0] == 404)

    def expect_waiting(self, *ordinals):
        """The pods have decided not to create a cluster, and have written nothing."""
        for ordinal in ordinals:
            until('a waiting pod', lambda: not self.pod(ordinal).is_gone and self.pod(ordinal).has_logged('waiting for a quorum of the cluster'))
            assert not list(self.pod(ordinal).volumes['data'].glob('data/*')), f'pod {ordinal} has created data'

    def ctl(self, *arguments):
        return until(f'etcdctl {arguments}', lambda: self.pod(0).execute('etcdctl', *arguments), seconds=90)

    def check(self, step, replicas):
        """Waits for as many voters as pods, and checks that each has every key of the earlier steps. Returns the member ids."""
        def is_settled():
            pods = [pod for pod in list(self.node.pods.values()) if not pod.is_gone]
            current = self.api.call('GET', self.statefulset)
            status = current['status']
            return (status.get('observedGeneration') == current['metadata']['generation'] and status.get('updatedReplicas') == replicas
                    and len(pods) == replicas and all(pod.is_ready and not pod.is_deleted for pod in pods))
        until(f'{replicas} ready pods after: {step}', is_settled)
        listing = json.loads(self.ctl('member', 'list', '-w', 'json'))
        members = {member.get('name'): member['ID'] for member in listing['members'] if not member.get('isLearner')}
        assert len(listing['members']) == replicas and set(members) == {f'{NAME}-{i}' for i in range(replicas)}, listing
        self.cluster_id = self.cluster_id or listing['header']['cluster_id']
        self.keys.append(f'step/{len(self.keys):02}')
        self.ctl('put', self.keys[-1], step)
        for i in range(replicas):
            found = json.loads(until('a read', lambda: self.pod(i).execute('etcdctl', 'get', '--prefix', 'step/', '-w', 'json'), seconds=90))
            assert found['header']['cluster_id'] == self.cluster_id, f'pod {i} is in another cluster'
            assert [base64.b64decode(pair['key']).decode() for pair in found['kvs']] == self.keys, f'pod {i} lacks keys'
        print(f'ok after {time.monotonic() - self.started:4.0f} s: {self.namespace}: {step}', flush=True)
        return members

    def close(self):
        self.helm('uninstall', 'db')
        until('all pods to stop', lambda: not self.node.get('pods')['items'])
