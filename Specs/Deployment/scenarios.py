"""Tests of the image and the chart. run.sh starts this file in namespaces of its own, so no server is reachable from outside."""
import json
import os
import re
import shutil
import signal
import socket
import ssl
import sys
import tempfile
from pathlib import Path

from clients import Client, Loop, admits_strangers, metrics_at
from control_plane import ADDRESS, ControlPlane, status_of
from image import PACKAGING, Image, kill, run, spawn, until
from node import background
from release import NAME, SCRIPT, Release
from source import start_source


def refuses(text, action, *arguments, **options):
    try:
        action(*arguments, **options)
    except RuntimeError as error:
        assert text in str(error), error
    else:
        raise AssertionError(f'expected a refusal with "{text}"')


def docker_forms(work, image):
    """Every form of the command finds the data of the others."""
    volume = {'/var/lib/etcd': work / 'docker'}
    volume['/var/lib/etcd'].mkdir()
    urls = ['--listen-client-urls', 'http://0.0.0.0:2379', '--advertise-client-urls=http://localhost:2379']
    forms = [(image.entrypoint, True), (image.entrypoint + ['/usr/local/bin/etcd', *urls], True), (image.entrypoint + ['etcd'], False), (['etcd'], True)]
    for count, (command, is_exposed) in enumerate(forms):
        server = spawn(work / 'docker.log', image.command(command, volume))
        until(command, lambda: status_of('127.0.0.1', 2379, '/readyz') == 200)
        assert (status_of(ADDRESS, 2379, '/livez') == 200) == is_exposed, command
        assert [status_of(host, 2380, '/members') for host in ('127.0.0.1', ADDRESS)] == [200, 0], command
        put = json.loads(run(*image.command(image.entrypoint + [('etcdctl', 'ctl')[count % 2], 'put', 'k', 'v', '-w', 'json'])))
        assert put['header']['revision'] == count + 2, put
        server.terminate()
        assert server.wait(60) == 0
        kill(server)
    print('ok: the forms of docker run', flush=True)


def expect_peers(release, scheme):
    members = json.loads(release.ctl('member', 'list', '-w', 'json'))['members']
    assert {url.split(':')[0] for member in members for url in member['peerURLs']} == {scheme}, members
    for i in range(len(members)):
        assert admits_strangers(release.pod(i).address) == (scheme == 'http'), f'the peer port of pod {i}'


def life_cycle(release, after_install=lambda: None):
    release.apply()
    members = release.check('install', 3)
    expect_peers(release, 'https')
    after_install()

    pods = [release.pod(i) for i in range(3)]
    release.apply(replicas=5)
    assert release.check('scale up', 5).items() > members.items()
    release.apply(replicas=3)
    assert release.check('scale down', 3) == members
    assert pods == [release.pod(i) for i in range(3)], 'scaling restarted a pod'

    release.power(0, False)
    shutil.rmtree(release.pod(0).volumes['data'])
    release.replace_pod(0)
    release.node.powered_off.clear()
    assert release.check('the first pod loses its volume', 3) == members

    pods = [release.pod(i) for i in range(3)]
    release.apply(podAnnotations={'restart': '1'})
    assert release.check('rolling restart', 3) == members
    assert all(pod.is_gone and pod.process.returncode == 0 for pod in pods)
    return members


def plain(release):
    members = life_cycle(release)

    release.power(2, False)
    until('the budget to notice', lambda: release.api.call(
        'GET', f'/apis/policy/v1/namespaces/plain/poddisruptionbudgets/{NAME}')['status']['currentHealthy'] == 2)
    eviction = {'apiVersion': 'policy/v1', 'kind': 'Eviction', 'metadata': {'name': f'{NAME}-1'}}
    assert release.api.request('POST', f'{release.pod(1).path}/eviction', eviction)[0] == 429
    needed = release.delete_pod(1)
    until('the hook to ask three times', lambda: re.search(r'checks_total{result="unsafe"} ([3-9]|\d\d)', metrics(needed)))
    release.ctl('put', 'k', 'v')
    release.power(2, True)
    until('the pod to stop', lambda: needed.is_gone)
    assert release.check('a pod that the quorum needs waits before it stops', 3) == members

    release.power(2, False)
    release.scale(1)
    release.check('scale down to one, with a pod that is down', 1)
    assert len(re.findall(r'^etcd_network_known_peers.* 1$', metrics(release.pod(0)), re.M)) == 1, 'removed members would raise an alert'
    release.node.powered_off.clear()

    # The number of replicas now belongs to another manager than Helm.
    refuses('.spec.replicas', release.apply)
    release.apply(replicas=1)
    refuses('.spec.replicas', release.apply, replicas=3)
    release.apply('--force-conflicts', replicas=3)
    release.check('scale up on the volumes of removed members', 3)


def disasters(release):
    release.apply()
    members = release.check('install', 3)
    release.stop()
    release.scale(3)
    assert release.check('scale to zero and back', 3) == members

    release.close()
    release.delete_volumes(0)
    release.api.call('DELETE', f'{release.node.path}/configmaps/{NAME}-bootstrapped')
    release.node.powered_off.update({f'{NAME}-1', f'{NAME}-2'})
    release.apply()
    until('the first pod to wait', lambda: release.pod(0).has_logged('waiting for the other pods to start'))
    release.node.powered_off.clear()
    assert release.check('reinstall without the first volume and without the ConfigMap', 3) == members

    release.stop()
    release.delete_volumes(0, 1)
    release.scale(1)
    release.expect_waiting(0)
    release.scale(3)
    release.expect_waiting(0, 1)
    until('the survivor', lambda: release.pod(2).probe('livenessProbe'))
    refuses('another pod has data', release.pod(0).execute, SCRIPT, 'restore', 'snapshot', 'restore', 'none.db')
    release.pod(1).execute('touch', '/var/lib/etcd/force-new-cluster')
    release.replace_pod(1)
    release.expect_waiting(1)
    release.pod(2).execute('touch', '/var/lib/etcd/force-new-cluster')
    release.replace_pod(2)
    release.check('two volumes are lost, and the survivor is forced', 3)

    release.ctl('snapshot', 'save', '/var/lib/etcd/backup.db')
    shutil.move(release.pod(0).volumes['data'] / 'backup.db', release.work)
    release.stop()
    release.delete_volumes(0, 1, 2)
    release.scale(3)
    release.expect_waiting(0, 1, 2)
    restore_snapshot(release, release.work / 'backup.db')
    release.check('all volumes are lost, and a snapshot is restored', 3)


def restore_snapshot(release, snapshot):
    Path(shutil.copy(snapshot, release.pod(0).volumes['data'])).chmod(0o644)
    refuses('none.db', release.pod(0).execute, SCRIPT, 'restore', 'snapshot', 'restore', '/var/lib/etcd/none.db')
    release.pod(0).execute(SCRIPT, 'restore', 'snapshot', 'restore', '/var/lib/etcd/backup.db')
    release.cluster_id = None


def tls(release):
    hosts = f'DNS:{NAME}.tls.svc.cluster.local,DNS:*.{NAME}-peers.tls.svc.cluster.local'
    certify(release, 'server', 'clients', f'subjectAltName={hosts}\nextendedKeyUsage=serverAuth')
    certify(release, 'client', 'clients', 'extendedKeyUsage=clientAuth')
    certify(release, 'peer', 'peers', f'subjectAltName={hosts.split(",")[1]}\nextendedKeyUsage=serverAuth,clientAuth')
    password = 'a $(POD_NAME) `id` "b'
    release.create_secret('root', {'password': password})
    release.values.update(tls={'serverSecret': 'server', 'clientSecret': 'client', 'peerSecret': 'peer'}, auth={'rootPasswordSecret': 'root'})

    def enable_auth():
        for command in (['user', 'add', f'root:{password}'], ['user', 'grant-role', 'root', 'root'], ['auth', 'enable']):
            release.ctl(*command)
    life_cycle(release, enable_auth)
    refuses('have different CAs', release.apply, tls={**release.values['tls'], 'peerSecret': ''})


def peers(release):
    """A release without peer TLS gets it with two upgrades, and can go back."""
    def expect(step, scheme, replicas=3):
        assert release.check(step, replicas).items() <= members.items()
        expect_peers(release, scheme)

    release.create_secret('root', {'password': 'root'})
    old = release.chart_of('484b87ef')
    release.apply(chart=old, auth={'enabled': True, 'rootPasswordSecret': 'root'}, extraArgs=['--bcrypt-cost=4'])
    members = release.check('install 0.8.0', 3)
    expect_peers(release, 'http')

    client = Client(release.node.hosts[f'{NAME}.peers.svc.cluster.local'], None, 'root', 'root')
    writer = Loop(lambda number: client.put(f'/written/{number}'))
    serving = Loop(lambda _: sum(release.pod(i).is_ready for i in range(3)))
    upgrade = ['upgrade', 'db', PACKAGING / 'chart', '--reuse-values']
    refuses('--set tls.peerEnabled=false', release.helm, *upgrade)
    release.helm(*upgrade, '--set', 'tls.peerEnabled=false')
    refuses('has no certificate yet', release.helm, *upgrade, '--set', 'tls.peerEnabled=true')
    expect('the pods get certificates', 'http')
    certificate = release.node.secret(f'{NAME}-peers')
    release.helm(*upgrade, '--set', 'tls.peerEnabled=true')
    expect('the members move to TLS', 'https')
    assert release.node.secret(f'{NAME}-peers') == certificate, 'an upgrade replaced the certificate'
    for revision in ('2', '1'):
        release.helm('rollback', 'db', revision)
        expect(f'rollback to revision {revision}', 'http')
    assert min(serving.stop().values()) >= 2, 'fewer than two pods were ready'
    written = {f'/written/{number}': revision for number, revision in writer.stop().items()}
    assert written and written.items() <= until('a read', lambda: client.keys('/written/')).items()

    release.close()
    release.apply()
    expect('all members move at once', 'https')
    release.apply(replicas=2)
    expect('scale down', 'https', 2)
    release.apply(tls={'peerEnabled': False})
    expect('two members move, although each needs the other', 'http', 2)


def backup(release):
    # Neither Helm, Kubernetes nor the shell may interpret the name.
    directory = "a $(POD_NAME) $$ `id` '\"; {{ b }}"
    release.create_secret('key', {'key': os.urandom(32).hex()})
    release.api.call('POST', f'{release.node.path}/persistentvolumeclaims', {
        'metadata': {'name': 'shared'}, 'spec': {'accessModes': ['ReadWriteMany'], 'resources': {'requests': {'storage': '1Gi'}}}})
    url = f'file:///backup/{directory}'
    release.apply(replicas=1, backup={'url': url, 'retention': '3d', 'keySecret': 'key', 'existingClaim': 'shared'})
    release.check('install', 1)
    revision = json.loads(release.ctl('get', 'k', '-w', 'json'))['header']['revision']
    until('the upload', lambda: f'\nactor_etcd_backup_revision {revision}\n' in metrics(release.pod(0)))
    assert [path.name for path in release.node.volume('shared').iterdir()] == [directory]

    release.close()
    release.delete_volumes(0)
    release.api.call('DELETE', f'{release.node.path}/configmaps/{NAME}-bootstrapped')
    release.apply(bootstrap=False)
    release.expect_waiting(0)
    release.pod(0).execute(SCRIPT, 'recover', '--yes', '--from', url, '--backup-key-file=/etc/etcd/backup-key/key')
    release.cluster_id = None
    release.check('a new installation starts from the backup', 1)


def objects(release):
    """The API server accepts every optional object and field. The operator's kinds are stand-ins without a schema."""
    for kind in ('PodMonitor', 'PrometheusRule'):
        schema = {'openAPIV3Schema': {'type': 'object', 'x-kubernetes-preserve-unknown-fields': True}}
        release.api.call('POST', '/apis/apiextensions.k8s.io/v1/customresourcedefinitions', {
            'metadata': {'name': f'{kind.lower()}s.monitoring.coreos.com'},
            'spec': {'group': 'monitoring.coreos.com', 'scope': 'Namespaced', 'names': {'kind': kind, 'plural': f'{kind.lower()}s'},
                     'versions': [{'name': 'v1', 'served': True, 'storage': True, 'schema': schema}]}})
    until('the new kinds', lambda: len(release.api.call('GET', '/apis/monitoring.coreos.com/v1')['resources']) == 2)
    release.apply(
        replicas=0, image={'repository': 'example.com/etcd', 'tag': '1', 'pullSecrets': ['pull']}, persistence={'storageClass': 'fast'},
        backup={'url': 's3://bucket/prefix?endpoint=http://127.0.0.1:9000', 'retention': 0, 'credentialsSecret': 's3'},
        monitoring={'podMonitor': True, 'alerts': True, 'dashboard': True, 'labels': {'release': 'prometheus'}},
        tls={'serverSecret': 'server', 'requireClientCertificate': False}, extraArgs=['--quota-backend-bytes=8589934592'],
        extraEnv=[{'name': 'ETCD_LOG_LEVEL', 'value': 'warn'}], extraVolumes=[{'name': 'more', 'emptyDir': {}}],
        extraVolumeMounts=[{'name': 'more', 'mountPath': '/more'}], requireSeparateNodes=False, nodeSelector={'disk': 'ssd'},
        tolerations=[{'operator': 'Exists'}], priorityClassName='system-cluster-critical', podLabels={'team': 'a'},
        topologySpreadConstraints=[{'maxSkew': 1, 'topologyKey': 'topology.kubernetes.io/zone', 'whenUnsatisfiable': 'DoNotSchedule'}],
        serviceAccountAnnotations={'a': 'b'})
    rules = json.dumps(release.api.call('GET', f'/apis/monitoring.coreos.com/v1/namespaces/objects/prometheusrules/{NAME}')['spec'])
    assert f'objects/{NAME}' in rules and 'job=~' not in rules
    dashboard = json.loads(release.node.get(f'configmaps/{NAME}-dashboard')['data']['actor-etcd.json'])
    queries = [{'record': f'panel:{panel["id"]}:{target["refId"]}', 'expr': target['expr'].replace('$__rate_interval', '1m')}
               for panel in dashboard['panels'] for target in panel.get('targets', [])]
    for text in (rules, json.dumps({'groups': [{'name': 'dashboard', 'rules': queries}]})):
        (release.work / 'rules.yaml').write_text(text)
        run(os.environ['PROMTOOL'], 'check', 'rules', release.work / 'rules.yaml')

    def sources(port):
        ingress = release.api.call('GET', f'/apis/networking.k8s.io/v1/namespaces/objects/networkpolicies/{NAME}')['spec']['ingress']
        return [source for rule in ingress if port in [one['port'] for one in rule['ports']] for source in rule.get('from', ['all'])]

    members = {'podSelector': release.api.call('GET', f'/apis/apps/v1/namespaces/objects/statefulsets/{NAME}')['spec']['selector']}
    assert [sources(port) for port in (2379, 2380, 2381)] == [['all', members], [members], ['all', members]]
    application, prometheus = {'podSelector': {'matchLabels': {'app': 'shop'}}}, {'namespaceSelector': {'matchLabels': {'team': 'monitoring'}}}
    release.apply(allowedFrom={'clients': [application], 'metrics': [prometheus]})
    assert [sources(port) for port in (2379, 2380, 2381)] == [[application, members], [members], [prometheus, members]]
    refuses('without networkPolicy', release.apply, networkPolicy=False)

    refuses('controls --force-new-cluster', release.apply, extraArgs=['--force-new-cluster'])
    refuses('controls --initial-cluster-state', release.apply, extraEnv=[{'name': 'ETCD_INITIAL_CLUSTER_STATE', 'value': 'new'}])
    refuses('backup.existingClaim', release.apply, backup={'url': 'file:///backup'})
    for directory in ('/tmp/b', '/var/lib/etcd/b', '/backups', '/backup/../tmp', '/more'):
        refuses('file:///backup', release.apply, backup={'url': f'file://{directory}', 'existingClaim': 'shared'})
    for source in ({}, {'hostPath': {'path': '/b'}}, {'ephemeral': {'volumeClaimTemplate': {}}}, {'nfs': {'server': 'a', 'path': '/', 'readOnly': True}}):
        refuses('all pods share', release.apply, backup={'url': 'file:///more/b'}, extraVolumes=[{'name': 'more', **source}])
    refuses('controls --backup-url', release.apply, extraArgs=['--backup-url=file:///tmp/b'])
    refuses('on the data volume', release.apply, extraVolumeMounts=[{'name': 'more', 'mountPath': '/var/lib/etcd/data'}])
    refuses('size', release.apply, persistence={'size': '10GB'})
    refuses('url', release.apply, backup={'url': 's3:///prefix'})
    refuses('without backup.url', release.apply, backup={'keySecret': 'key'})
    refuses('without backup.url', release.apply, backup={'url': None, 'existingClaim': 'shared'})
    refuses('retention', release.apply, backup={'url': 's3://bucket/prefix', 'retention': '2 weeks'})
    refuses('fullnameOverride', release.apply, fullnameOverride='other')
    refuses('image.tag', release.apply, image={'repository': 'example.com:5000/etcd:1'})
    refuses("missing property 'tls'", release.apply, tls=None)
    release.apply(
        backup={'url': 'file:///more/b', 'retention': None}, extraVolumes=[{'name': 'more', 'persistentVolumeClaim': {'claimName': 'shared'}}], affinity=None)
    assert '--backup-retention' not in json.dumps(release.api.call('GET', f'/apis/apps/v1/namespaces/objects/statefulsets/{NAME}')['spec'])
    feature_values(release)
    refuses('replicaCount', release.apply, replicaCount=3)
    refuses('set image.repository', release.apply, image={'repository': ''})
    run(os.environ['HELM'], 'lint', '--strict', PACKAGING / 'chart', '--values', release.work / 'values.json', '--set', 'image.repository=a')
    print('ok: optional objects and invalid values', flush=True)


def feature_values(release):
    root, standby = {'enabled': True, 'rootPasswordSecret': 'root'}, {'endpoints': ['http://old:2379']}
    bucket = {'url': 's3://bucket/pairs', 'credentialsSecret': 's3'}
    for text, values in {
        'needs auth.rootPasswordSecret': {'auth': {'enabled': True}},
        'without auth.enabled': {'auth': {'roles': {'a': []}}},
        'could not log in': {'auth': {**root, 'users': {'a': {'roles': ['root']}}}},
        'add that to auth.roles': {'auth': {**root, 'users': {'a': {'passwordSecret': 'a', 'roles': ['b']}}}},
        "missing property 'prefix'": {'auth': {**root, 'roles': {'a': [{'access': 'read'}]}}},
        'twice': {'auth': {**root, 'roles': {'a': [{'access': 'read', 'key': 'a'}, {'access': 'write', 'key': 'a'}]}}},
        "its source's users": {'auth': root, 'standby': standby},
        'cannot have an arbiter': {'arbiter': bucket, 'standby': standby},
        'without standby.endpoints': {'standby': {'caSecret': 'a'}},
        'or neither': {'standby': {**standby, 'user': 'a'}},
        'use one Secret': {'arbiter': bucket, 'backup': {'url': 's3://bucket/b', 'credentialsSecret': 'other'}},
        'controls --quota-backend-bytes': {'quotaBytes': 1},
        'podAnnotations has the control character': {'podAnnotations': {'a': '\x7f'}},
        'compaction/retention': {'compaction': {'mode': 'revision', 'retention': '1h'}},
    }.items():
        refuses(text, release.apply, **values)
    release.apply(arbiter=bucket, compaction={'mode': 'revision', 'retention': 10000000})
    container = release.api.call('GET', release.statefulset)['spec']['template']['spec']['containers'][0]
    assert {'--auto-compaction-mode=revision', '--auto-compaction-retention=10000000'} < set(container['args'])
    assert container['envFrom'] == [{'secretRef': {'name': 's3'}}]

    roles = {'a': [{'access': 'read', 'prefix': 'a\x7f\x85\ufeff\uffff\\x7f é'}]}
    release.apply(auth={**root, 'roles': roles})
    annotations = release.api.call('GET', release.statefulset)['spec']['template']['metadata']['annotations']
    assert json.loads(annotations['actor-etcd/auth-file'])['roles'] == roles

    for retention, count in (('0', 1), ('', 0)):
        values = f'image.repository=a,compaction.retention={retention}'
        manifest = release.helm('template', PACKAGING / 'chart', '--set', values)
        assert min(1, manifest.count(f'--auto-compaction-retention={retention}')) == count

    # A pair of an older chart has its arbiter there.
    extra = 'image.repository=a,extraArgs={--arbiter=s3://bucket/pairs}'
    assert 'TOLERANT_REPLICAS, value: "2"' in release.helm('template', PACKAGING / 'chart', '--set', extra)

    # With --reuse-values, a release of an older chart lacks these.
    release.apply(arbiter=None, standby=None, compaction=None, quotaBytes=None)


def secured(release):
    release.follow('helm.md', 'Install', 0)
    trust = ssl.create_default_context(cafile=release.work / 'server.crt')
    trust.check_hostname = False

    def login(user):
        return Client(release.pod(0).address, trust, user, release.node.secret(f'db-{user}')['password'])

    # These ask the pods directly, because the Service hides a pod until it is ready.
    anonymous = [Loop(lambda _, i=i: Client(release.pod(i).address, trust).keys('/')) for i in range(3)]
    assert release.follow('helm.md', 'Install', 1).count(' started ') == 3
    members = release.check('install', 3)
    login('shop').put('/shop/a')
    refuses('permission denied', login('shop').put, '/other')
    assert float(re.search(r'^etcd_server_quota_backend_bytes (.*)', metrics(release.pod(0)), re.M)[1]) == 3e9

    old = release.node.secret('db-root')['password']
    release.follow('helm.md', 'Users', 0)
    assert release.check("root's password changes", 3) == members
    login('root').put('/other')
    refuses('authentication failed', Client(release.pod(0).address, trust, 'root', old).put, '/other')

    def project(text):
        for i in range(3):
            (release.pod(i).volumes['auth'] / 'db-root.password').write_text(text)

    password = release.node.secret('db-root')['password']
    project('\ufefflive\r\n')
    until('the new password', lambda: Client(release.pod(1).address, trust, 'root', 'live').keys('/shop/'))
    release.pod(0).execute('etcdctl', 'user', 'list')
    shop = ['--user', 'shop:' + release.node.secret('db-shop')['password']]
    refuses('permission denied', release.pod(0).execute, 'etcdctl', *shop, 'user', 'list')
    release.pod(0).execute('etcdctl', '--password=live', f'--endpoints={NAME}.secured.svc.cluster.local:2379', 'user', 'list')
    project(password)
    assert release.check('a password file changes in running pods', 3) == members

    refuses('in one upgrade', release.apply, replicas=5, auth={**release.values['auth'], 'rootPasswordSecret': 'new'})

    release.create_secret('long', {'password': 'x' * 73})
    refuses('at most 72 bytes', release.apply, auth={**release.values['auth'], 'rootPasswordSecret': 'long'})

    def replace_pod_with(text):
        release.api.call('PATCH', f'{release.node.path}/secrets/db-root', {'stringData': {'password': text}})
        release.replace_pod(2)

    release.power(2, False)
    shutil.rmtree(release.pod(2).volumes['data'])
    replace_pod_with('not applied yet')
    release.power(2, True)
    until('the pod to name the cause', lambda: release.pod(2).has_logged('waiting for a login'))
    assert not re.search('delete|Recovery', release.pod(2).log.read_text())
    replace_pod_with(password)
    assert release.check('a pod without data waits for a valid password', 3) == members

    shop_password = release.node.secret('db-shop')['password']
    release.api.call('DELETE', f'{release.node.path}/secrets/db-shop')
    release.replace_pod(2)
    assert release.check("a pod starts without an application's Secret", 3) == members
    Client(release.pod(2).address, trust, 'shop', shop_password).put('/shop/a')

    release.create_secret('db-report', {'password': 'a $(POD_NAME) "b'})
    users = {'report': {'passwordSecret': 'db-report', 'roles': ['all']}}
    release.apply(auth={**release.values['auth'], 'users': users, 'roles': {'all': [{'access': 'read', 'prefix': ''}]}})
    assert release.check('one user is added, and another is no longer declared', 3) == members
    assert list(login('report').keys('/shop/')) == ['/shop/a']
    refuses('permission denied', login('report').put, '/shop/c')
    refuses('authentication failed', Client(release.pod(0).address, trust, 'shop', shop_password).put, '/shop/c')
    for loop in anonymous:
        assert not loop.stop(), 'a client read without a login'
        assert any('user name is empty' in error for error in loop.errors), loop.errors


def neighbours(release):
    """A subchart of the previous release is upgraded and gets a sibling. Then its volume is one from another namespace."""
    parent = release.work / 'parent'

    def apply(chart, **names):
        shutil.rmtree(parent, ignore_errors=True)
        shutil.copytree(chart, parent / 'charts/actor-etcd')
        dependencies = [{'name': 'actor-etcd', 'version': '*', 'alias': alias} for alias in names]
        (parent / 'Chart.yaml').write_text(
            json.dumps({'apiVersion': 'v2', 'name': 'parent', 'version': '1.0.0', 'dependencies': dependencies}))
        (parent / 'values.yaml').write_text(json.dumps({
            alias: {**release.values, 'fullnameOverride': name, 'replicas': int(name == NAME)}
            for alias, name in names.items()}))
        release.helm('upgrade', '--install', 'db', parent)

    def selects(service, pod):
        return release.node.get(f'services/{service}')['spec']['selector'].items() <= pod.metadata['labels'].items()

    apply(release.chart_of('484b87ef'), a=NAME)
    members, old_pod = release.check('install 0.8.0 as a subchart', 1), release.pod(0)
    apply(PACKAGING / 'chart', a=NAME)
    assert selects(NAME, old_pod) and selects(f'{NAME}-peers', old_pod), 'the upgrade hid a running pod'
    assert release.check('upgrade', 1) == members
    expect_peers(release, 'https')
    apply(PACKAGING / 'chart', a=NAME, b='other')
    assert selects(NAME, release.pod(0)) and not selects('other', release.pod(0))
    budgets = '/apis/policy/v1/namespaces/neighbours/poddisruptionbudgets'
    for name, pods in {NAME: 1, 'other': 0}.items():
        until('the budget', lambda: release.api.call('GET', f'{budgets}/{name}')['status']['currentHealthy'] == pods)
    refuses('renaming other', apply, PACKAGING / 'chart', a=NAME, b='renamed')

    def lead_to(name, replicas_of_other):
        other = release.statefulset.replace(NAME, 'other')
        release.api.call('PATCH', f'{other}/scale', {'spec': {'replicas': replicas_of_other}})
        until('the sibling', lambda: release.node.pods['other-0'].is_ready == bool(replicas_of_other))
        release.api.call('PATCH', f'{release.node.path}/services/{NAME}', {'spec': {'selector': {'actor-etcd/cluster': name}}})

    # A Service that selects both clusters can lead to the sibling every time.
    lead_to('other', 1)
    release.scale(2)
    until('the new pod to notice', lambda: release.pod(1).has_logged('led to another cluster'))
    assert NAME not in release.node.pods['other-0'].execute('etcdctl', 'member', 'list')
    lead_to(NAME, 0)
    release.check('a new pod does not join the sibling', 2)
    release.scale(1)
    assert release.check('scale down', 1) == members

    file = release.pod(0).volumes['data'] / 'data/member/members'
    for place, (ours, theirs) in {'namespace': (b'.neighbours.', b'.production.'), 'release': (b'db-', b'my-')}.items():
        release.stop()
        own = file.read_bytes()
        file.write_bytes(own.replace(ours, theirs))
        release.scale(1)
        until('the copy to wait', lambda: not release.pod(0).is_gone and release.pod(0).has_logged('waiting for a recovery'))
        file.write_bytes(own)
        assert release.check(f'a volume of another {place} starts no server', 1) == members


def pair(release):
    certify(release, 'arbiter', 'ca', 'subjectAltName=DNS:arbiter.example.com')
    certify(release, 'db-arbiter', 'ca', 'extendedKeyUsage=clientAuth')
    (release.work / 'arbiter.crt').write_text(release.node.secret('arbiter')['tls.crt'])
    address, work = release.node.add_host('arbiter.example.com'), release.work
    arbiter = spawn(work / 'arbiter.log', f'''/usr/bin/etcd --data-dir={work}/arbiter --enable-grpc-gateway=false
        --listen-client-urls=https://{address}:2379 --advertise-client-urls=https://{address}:2379
        --listen-peer-urls=http://{address}:2380 --cert-file={work}/arbiter.crt --key-file={work}/arbiter.key
        --client-cert-auth --trusted-ca-file={work}/ca.crt'''.split())
    release.follow('helm.md', 'Two members', 0)
    members = release.check('install', 2)
    for other in ({'url': 'https://arbiter.example.com:2379/other'}, None):
        refuses('set replicas to 0 first', release.apply, arbiter=other)

    arbiter.send_signal(signal.SIGSTOP)
    needed = release.pod(1)
    release.apply(podAnnotations={'restart': '1'})
    until('the hook to ask three times',
          lambda: needed.is_gone or re.search(r'checks_total{result="unsafe"} ([3-9]|\d\d)', metrics(needed)))
    assert not needed.is_gone, 'a pod stopped although the other could not continue'
    release.ctl('put', 'k', 'v')
    arbiter.send_signal(signal.SIGCONT)
    assert release.check('a rollout waits for the arbiter', 2) == members

    release.ctl('member', 'safe-to-stop', f'{NAME}-1', '--wait', '1m')
    release.power(1, False)
    release.ctl('put', 'k', 'alone')
    release.power(1, True)
    assert release.check('one member continues alone, and the other returns', 2) == members

    for scheme in ('http', 'https'):
        release.apply(tls={'peerEnabled': scheme == 'https'})
        assert release.check(f'the members move to {scheme}', 2) == members
        expect_peers(release, scheme)
    kill(arbiter)


def takeover(release):
    def step(number, answer=''):
        return release.follow('bitnami.md', 'Take over a running etcd', number, answer)

    def await_writes():
        count = len(writer.results)
        until('more writes', lambda: len(writer.results) > count + 10)

    service = start_source(release)
    client = Client(service, None, 'shop', 'shop')
    writer = Loop(lambda number: client.put(f'/shop/{number}'))
    await_writes()
    step(0)
    until('the standby to follow', lambda: 'Dry run: nothing was changed' in step(1))

    # This stands in for kubectl port-forward.
    background(release.node.serve, socket.create_server(('127.0.0.1', 23790)), lambda: [release.pod(0)])
    await_writes()
    assert 'Promoted at revision' in step(2, 'yes\n')
    await_writes()
    release.check('the standby is promoted', 3)
    step(3)
    release.check('the chart manages the users', 3)
    assert not any('standby' in flag for flag in release.pod(0).main['args'])
    await_writes()
    written = {f'/shop/{number}': revision for number, revision in writer.stop().items()}
    for address in (release.pod(i).address for i in range(3)):
        lost = written.items() - Client(address, None, 'shop', 'shop').keys('/shop/').items()
        assert not lost, lost
        refuses('user name is empty', Client(address).keys, '/shop/')
    print(f'ok: all {len(written)} acknowledged writes kept their revisions', flush=True)


def metrics(pod):
    return metrics_at(pod.address)


def certify(release, name, authority, extensions):
    request = 'openssl req -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes'.split()
    if not (release.work / f'{authority}.crt').exists():
        run(*request, '-x509', '-subj', f'/CN={authority}', '-keyout', f'{authority}.key', '-out', f'{authority}.crt', cwd=release.work)
    (release.work / 'extensions').write_text(extensions)
    signing = run(*request, '-subj', f'/CN={name}', '-keyout', f'{name}.key', cwd=release.work)
    certificate = run(*f'openssl x509 -req -CA {authority}.crt -CAkey {authority}.key -extfile extensions'.split(), input=signing, cwd=release.work)
    release.create_secret(name, {
        'tls.crt': certificate, 'tls.key': (release.work / f'{name}.key').read_text(), 'ca.crt': (release.work / f'{authority}.crt').read_text()})


def main():
    scenarios = {scenario.__name__: scenario
                 for scenario in (objects, plain, tls, peers, disasters, backup, secured, neighbours, pair, takeover)}
    chosen = sys.argv[1:] or ['image', *scenarios]
    assert set(chosen) <= {'image', *scenarios}, f'choose from image, {", ".join(scenarios)}'
    assert os.getpid() == 1, 'start this with run.sh'
    work = Path(tempfile.mkdtemp(prefix='deployment-'))
    work.chmod(0o755)
    print(f'logs are kept in {work} if a test fails', flush=True)
    run('mount', '--no-mtab', '-t', 'tmpfs', 'tmpfs', '/run')
    run('ip', '-batch', '-', input=f'link set lo up\nlink add name pods address 02:00:00:00:00:01 up type bridge\naddress add {ADDRESS}/24 dev pods\n')
    image = Image(work, Path(os.environ['ACTOR_ETCD_BINARY']).resolve())
    if 'image' in chosen:
        docker_forms(work, image)
    api = ControlPlane(work, image, Path(os.environ['KUBE']))
    print("ok: kube-apiserver runs on kubeadm's static pod", flush=True)
    for name in (name for name in chosen if name in scenarios):
        release = Release(work, image, api, name)
        scenarios[name](release)
        release.close()
        release.node.is_closed = True
    shutil.rmtree(work, ignore_errors=True)


main()
