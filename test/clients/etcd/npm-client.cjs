// Uses the npm package etcd3, found through NODE_PATH, and prints what it saw as JSON.
// Arguments: the address, then the paths of the CA, the certificate and the key.
const { once } = require('node:events');
const { readFileSync } = require('node:fs');
const { Etcd3 } = require('etcd3');

async function keysAndWatches(client) {
  const watcher = await client.watch().prefix('color/').withPreviousKV().create();
  const events = [];
  watcher.on('put', ({ key, value }) => events.push(`put ${key} ${value}`));
  watcher.on('delete', ({ key }, previous) => events.push(`delete ${key} ${previous.value}`));
  const deleted = once(watcher, 'delete');
  await client.put('color/a').value('blue');
  await client.put('color/b').value('red');
  const txn = await client.if('color/a', 'Value', '==', 'blue').then(client.put('color/a').value('green')).commit();
  const sorted = await client.getAll().prefix('color/').sort('Mod', 'Ascend').keys();
  await client.delete().key('color/b');
  await deleted;
  await watcher.cancel();
  return { succeeded: txn.succeeded, sorted, events };
}

async function leases(client) {
  const lease = client.lease(600);
  await lease.put('leased').value('yes');
  const { TTL } = await lease.keepaliveOnce();
  const before = await client.get('leased').string();
  await lease.revoke();
  return { TTL, before, after: await client.get('leased').string() };
}

async function coordination(client) {
  const contend = () =>
    client
      .lock('lock')
      .acquire()
      .catch((error) => error.constructor.name);
  const contended = await client.lock('lock').do(contend);
  const increment = () =>
    client.stm({ retries: 20 }).transact(async (tx) => tx.put('n').value((await tx.get('n').number()) + 1));
  await client.put('n').value(0);
  await Promise.all([increment(), increment(), increment()]);
  const election = client.election('leader');
  const first = await election.campaign('first').wait();
  const elected = election.campaign('second').wait();
  const leaders = [await election.leader()];
  await first.resign();
  const second = await elected;
  leaders.push(await election.leader());
  await second.resign();
  return { contended, counter: await client.get('n').number(), leaders };
}

async function main([address, ...files]) {
  const [rootCertificate, certChain, privateKey] = files.map((path) => readFileSync(path));
  // Node.js refuses an IP address as the TLS server name. With a final dot, it still checks the address.
  const grpcOptions = { 'grpc.ssl_target_name_override': address.replace(/:\d+$/, '.') };
  const credentials = { rootCertificate, certChain, privateKey };
  const root = new Etcd3({ hosts: `https://${address}`, credentials, grpcOptions });
  const client = root.namespace('npm/');
  const seen = { ...(await keysAndWatches(client)), lease: await leases(client), ...(await coordination(client)) };
  root.close();
  process.stdout.write(JSON.stringify(seen));
}

void main(process.argv.slice(2));
