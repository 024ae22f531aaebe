// Large values and events through npm's etcd3; see check_libraries in run.py.
const { on } = require('node:events');
const { readFileSync } = require('node:fs');
const { Etcd3 } = require('etcd3');

async function main(host, ca, cert, key, username, password) {
  const etcd = new Etcd3({
    hosts: `https://${host}:2379`,
    credentials: { rootCertificate: readFileSync(ca), certChain: readFileSync(cert), privateKey: readFileSync(key) },
    auth: { username, password },
  });

  const value = '0123456789'.repeat(100_000);
  const watcher = await etcd.watch().prefix('/large/').withPreviousKV().create();
  const [puts, deletions] = [on(watcher, 'put'), on(watcher, 'delete')];
  for (let n = 0; n < 3; n++) await etcd.put(`/large/${n}`).value(value);
  for (const read of Object.values(await etcd.getAll().prefix('/large/'))) console.log(read === value && 'read');
  await etcd.delete().prefix('/large/');
  for (let n = 0; n < 3; n++) console.log(`${(await puts.next()).value[0].value}` === value && 'put');
  for (let n = 0; n < 3; n++) console.log(`${(await deletions.next()).value[1].value}` === value && 'deleted');

  await watcher.cancel();
  etcd.close();
}

main(...process.argv.slice(2));
