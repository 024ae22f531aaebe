"""Three members of Debian's etcd with auth, under the names and labels of a release 'old' of Bitnami's chart."""
from clients import Client, encode
from image import until

LABELS = {'app.kubernetes.io/name': 'etcd', 'app.kubernetes.io/instance': 'old'}


def pod_spec(domain):
    probe = {'httpGet': {'path': '/health', 'port': 'client'}}
    cluster = ','.join(f'old-etcd-{i}=http://old-etcd-{i}.{domain}:2380' for i in range(3))
    return {
        'securityContext': {
            'runAsNonRoot': True, 'runAsUser': 1001, 'fsGroup': 1001, 'seccompProfile': {'type': 'RuntimeDefault'}},
        'volumes': [{'name': 'data', 'emptyDir': {}}],
        'containers': [{
            'name': 'etcd', 'image': 'etcd', 'startupProbe': probe, 'readinessProbe': probe,
            'command': f'''/usr/bin/etcd --name=$(POD) --data-dir=/var/lib/etcd/data --initial-cluster={cluster}
                --listen-client-urls=http://0.0.0.0:2379 --advertise-client-urls=http://$(POD).{domain}:2379
                --listen-peer-urls=http://0.0.0.0:2380 --initial-advertise-peer-urls=http://$(POD).{domain}:2380
                --bcrypt-cost=4'''.split(),
            'env': [{'name': 'POD', 'valueFrom': {'fieldRef': {'fieldPath': 'metadata.name'}}}],
            'ports': [{'name': 'client', 'containerPort': 2379}],
            'volumeMounts': [{'name': 'data', 'mountPath': '/var/lib/etcd'}],
            'securityContext': {'allowPrivilegeEscalation': False, 'capabilities': {'drop': ['ALL']}}}]}


def start_source(release):
    """Returns the address of its Service."""
    node, named = release.node, {'metadata': {'name': 'old-etcd'}}
    spec = pod_spec(f'old-etcd-headless.{release.namespace}.svc.cluster.local')
    release.create_secret('old-etcd', {'etcd-root-password': 'old root'})
    release.api.call('POST', f'{node.path}/serviceaccounts', {'metadata': {'name': 'default'}})
    release.api.call('POST', f'{node.path}/services', {
        **named, 'spec': {'selector': LABELS, 'ports': [{'port': 2379, 'targetPort': 'client'}]}})
    release.api.call('POST', f'/apis/apps/v1/namespaces/{release.namespace}/statefulsets', {**named, 'spec': {
        'replicas': 3, 'serviceName': 'old-etcd-headless', 'podManagementPolicy': 'Parallel',
        'selector': {'matchLabels': LABELS}, 'template': {'metadata': {'labels': LABELS}, 'spec': spec}}})
    until('the source', lambda: all(node.pods[f'old-etcd-{i}'].is_ready for i in range(3)))

    client = Client(node.add_service('old-etcd'))
    for user, password in {'root': 'old root', 'shop': 'shop'}.items():
        client.call('auth/role/add', name=user)
        client.call('auth/user/add', name=user, password=password)
        client.call('auth/user/grant', user=user, role=user)
    permission = {'permType': 'READWRITE', 'key': encode('/shop/'), 'range_end': encode('/shop0')}
    client.call('auth/role/grant', name='shop', perm=permission)
    client.call('auth/enable')
    return client.address
