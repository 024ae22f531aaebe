#!/usr/bin/env bash
# Moves a real kube-apiserver under load from three etcd members to a standby of three, behind the TCP gateway, all on 127.0.0.1.
# Prints the write pause. Exits 0 if no acknowledged write, lock or watch event was lost. Needs python3, openssl, etcd and etcdctl.
#   BIN        actor-etcd                            KUBE_APISERVER  kube-apiserver
#   OBJECTS    config maps before the move (2000)    PAUSE_MAX       fail if writes pause for more seconds (no limit)
#   ETCD       the source's executable (etcd)        KEEP            a folder for the logs
set -eu
export BIN=${BIN:?the actor-etcd executable} KUBE_APISERVER=${KUBE_APISERVER:?the kube-apiserver executable}
unset ${!ETCD_@} ${!ETCDCTL_@} ${!KUBERNETES_@}
export ETCDCTL_API=3
exec python3 -u - <<'PY'
import base64, http.client, itertools, json, os, shutil, signal, socket, ssl, subprocess, sys, tempfile, threading, time
from concurrent.futures import ThreadPoolExecutor

env = os.environ.get
BIN, APISERVER, KEEP = (path and os.path.abspath(path) for path in (env('BIN'), env('KUBE_APISERVER'), env('KEEP')))
ETCD = os.path.abspath(shutil.which(env('ETCD', 'etcd')))
HOME = tempfile.mkdtemp()
os.chdir(HOME)
signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
MAPS, WRITERS = '/api/v1/namespaces/load/configmaps', 4
running, problems, acknowledged, watched, ending, local = {}, [], {}, [], threading.Event(), threading.local()

# Below the ephemeral range, so that no outgoing connection takes a port before its server listens.
def free_ports():
    for port in range(int(env('ACTOR_ETCD_SPECS_FIRST_PORT', 20000 + os.getpid() % 250 * 40)), 65536):
        with socket.socket() as probe:
            try: probe.bind(('127.0.0.1', port))
            except OSError: continue
        yield port
ports = free_ports()
GATEWAY, API = next(ports), next(ports)

def spawn(name, *args):
    running[name] = subprocess.Popen(args, stdin=subprocess.DEVNULL, stdout=open(f'{name}.out', 'w'), stderr=open(f'{name}.log', 'w'))
def run(*args):
    done = subprocess.run(args, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=300)
    if done.returncode: raise RuntimeError(f'{" ".join(args)}: {done.stdout}{done.stderr}')
    return done.stdout
def background(work, *args):
    thread = threading.Thread(target=work, args=args, daemon=True)
    thread.start()
    return thread
def until(what, test):
    end, why = time.time() + 180, ''
    while time.time() < end:
        try:
            if found := test(): return found
        except (OSError, RuntimeError) as error: why = error
        time.sleep(.2)
    raise SystemExit(f'FAILED: no {what} {why} {problems[:5]}')

def cluster(prefix, program, *flags):
    members = [(f'{prefix}{n}', f'http://127.0.0.1:{next(ports)}', f'http://127.0.0.1:{next(ports)}') for n in range(3)]
    for name, client, peer in members:
        spawn(name, program, f'--name={name}', f'--data-dir={name}.etcd', f'--listen-client-urls={client}', f'--advertise-client-urls={client}',
              f'--listen-peer-urls={peer}', f'--initial-advertise-peer-urls={peer}',
              '--initial-cluster=' + ','.join(f'{other}={url}' for other, _, url in members), *flags)
    return ','.join(client for _, client, _ in members)

def connect(timeout=70): return http.client.HTTPSConnection('127.0.0.1', API, context=tls, timeout=timeout)
def request(method, path, body=None):
    if not hasattr(local, 'connection'): local.connection = connect()
    try:
        local.connection.request(method, path, body and json.dumps(body).encode(), {'Content-Type': 'application/json'})
        response = local.connection.getresponse()
        return response.status, response.read()
    except (OSError, http.client.HTTPException):
        del local.connection
        return 599, b''
def create(name):
    status, text = request('POST', MAPS, {'metadata': {'name': name}, 'data': {'a': 'x' * 1000}})
    if status == 201: acknowledged[name] = (int(json.loads(text)['metadata']['resourceVersion']), time.time())
    return status in (201, 409)
def write(writer):
    for n in itertools.count():
        create(f'w{writer}-{n}')
        if ending.wait(.01): return
def more_writes():
    goal = len(acknowledged) + 300
    until('writes', lambda: len(acknowledged) > goal)

# One request that is never repeated: it ends if the API server cannot resume its own watch and has to list again.
def watch(version):
    connection = connect(None)
    connection.request('GET', f'{MAPS}?watch=1&resourceVersion={version}&timeoutSeconds=3600')
    try:
        for line in connection.getresponse():
            event = json.loads(line)
            if event['type'] != 'ADDED': break
            watched.append(int(event['object']['metadata']['resourceVersion']))
    except (OSError, ValueError, http.client.HTTPException): pass
    problems.append('the watch through the API server ended')

def etcdctl(*args): return ['etcdctl', f'--endpoints=127.0.0.1:{GATEWAY}', '--dial-timeout=60s', '--command-timeout=60s', *args]
def stored(prefix):
    kvs = json.loads(run(*etcdctl('get', prefix, '--prefix', '--keys-only', '-w', 'json'))).get('kvs', [])
    return {base64.b64decode(kv['key']).decode()[len(prefix):]: kv['mod_revision'] for kv in kvs}
def watched_directly():
    lines = open('watch.out').read().split('\n')[:-1]
    return [event['kv']['mod_revision'] for line in lines if line.startswith('{') for event in json.loads(line)['Events']]

try:
    run(*'openssl req -x509 -newkey rsa:2048 -nodes -subj /O=system:masters/CN=admin -addext subjectAltName=IP:127.0.0.1 -keyout tls.key -out tls.crt'.split())
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    tls.load_verify_locations('tls.crt')
    tls.load_cert_chain('tls.crt', 'tls.key')

    source = cluster('old', ETCD)
    until('source', lambda: run('etcdctl', f'--endpoints={source}', 'put', 'ready', ''))
    with open('endpoints', 'w') as file: file.write(source)
    spawn('gateway', BIN, 'gateway', 'start', f'--listen-addr=127.0.0.1:{GATEWAY}', '--endpoints-file=endpoints')
    until('gateway', lambda: run(*etcdctl('get', 'ready')))
    spawn('api', APISERVER, *f'''--bind-address=127.0.0.1 --advertise-address=127.0.0.1 --secure-port={API} --endpoint-reconciler-type=none
        --etcd-servers=http://127.0.0.1:{GATEWAY} --tls-cert-file=tls.crt --tls-private-key-file=tls.key --client-ca-file=tls.crt --cert-dir=.
        --authorization-mode=RBAC --service-account-key-file=tls.crt --service-account-signing-key-file=tls.key
        --service-account-issuer=https://127.0.0.1:{API} --service-cluster-ip-range=10.96.0.0/24'''.split())
    until('ready API server', lambda: request('GET', '/readyz')[0] == 200)
    until('namespace', lambda: request('POST', '/api/v1/namespaces', {'metadata': {'name': 'load'}})[0] in (201, 409))
    with ThreadPoolExecutor(8) as pool: list(pool.map(lambda n: until('object', lambda: create(f'o{n}')), range(int(env('OBJECTS', 2000)))))

    # etcd's own client holds a lock, waits for it, and watches.
    TTL = 10
    spawn('holder', *etcdctl('lock', 'lock', f'--ttl={TTL}'))
    until('lock', lambda: open('holder.out').read())
    spawn('rival', *etcdctl('lock', 'lock', f'--ttl={TTL}'))
    until('rival', lambda: len(stored('lock/')) == 2)
    queue = stored('lock/')
    PREFIX = '/registry/configmaps/load/'
    start = max(stored(PREFIX).values())
    spawn('watch', *etcdctl('watch', PREFIX, '--prefix', f'--rev={start + 1}', '-w', 'json'))
    background(watch, start)
    writers = [background(write, writer) for writer in range(WRITERS)]

    standby = cluster('new', BIN, f'--standby-of={source}')
    ctl = [BIN, 'ctl', f'--endpoints={standby}', '--dial-timeout=60s', '--command-timeout=60s', 'standby']
    print(until('healthy standby', lambda: run(*ctl, 'status')), end='')
    more_writes()
    old = ' '.join(str(running[f'old{n}'].pid) for n in range(3))
    began = time.time()
    print(run(*ctl, 'promote', '--yes', '--step-timeout=60s', f'--stop-command=echo {standby} > endpoints; kill -9 {old}'), end='')
    promoted = time.time()
    more_writes()

    # A lease that was not renewed at the new cluster would have expired by then.
    time.sleep(max(0, promoted + TTL + 2 - time.time()))
    ending.set()
    for writer in writers: writer.join()

    times = sorted(at for _, at in acknowledged.values())
    pause = max(after - before for before, after in zip(times, times[1:]) if after > began and before < promoted + 2)
    found = stored(PREFIX)
    if lost := [name for name, (revision, _) in acknowledged.items() if found.get(name) != revision]: problems.append(f'lost writes: {lost[:5]}')
    history = sorted(revision for revision in found.values() if revision > start)
    until('complete watches', lambda: problems or history[-1] in watched[-1:] and history[-1] in watched_directly()[-1:])
    if watched != history: problems.append('the watch through the API server differs from the store')
    if watched_directly() != history: problems.append("etcdctl's watch differs from the store")
    if stored('lock/') != queue or open('rival.out').read() or running['holder'].poll() is not None: problems.append('the lock was lost')
    running['holder'].send_signal(signal.SIGINT)
    until('second lock holder', lambda: problems or open('rival.out').read())
    if pause > float(env('PAUSE_MAX', 'inf')): problems.append('the write pause is too long')
    print(f'write_pause_seconds={pause:.2f} acknowledged_writes={len(acknowledged)} watched_events={len(history)}')
    print('FAILED: ' + '; '.join(problems) if problems else 'nothing was lost')
    sys.exit(bool(problems))
finally:
    ending.set()
    for process in reversed(running.values()):
        process.kill()
        process.wait()
    if KEEP: shutil.copytree(HOME, KEEP, dirs_exist_ok=True, ignore=lambda _, names: [name for name in names if not name.endswith(('.log', '.out'))])
    shutil.rmtree(HOME)
PY
