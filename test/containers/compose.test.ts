/** @file The commands of the page on containers, on a real engine. Each test continues from the one before. */
import { beforeAll, beforeEach, expect, it } from 'vitest';
import { blocksOf } from '../e2e/harness/manual.ts';
import { printedCommands } from '../harness/printed-commands.ts';
import { Engine } from './harness/engine.ts';
import { IMAGE } from './harness/image.ts';
import { SLOW_RAFT, Workload } from './harness/workload.ts';

const PAGE = 'packages/docs/operations/containers.md';
const PROJECT = 'deployment/container';
const DEPLOY = '../deploy.sh --compose . --tier';
const NODES = ['n1', 'n2', 'n3'];
/** The project has a fourth node until it changes to Raft. */
const FOUNDERS = [...NODES, 'n4'];

let engine: Engine;
beforeAll(async () => {
  engine = await Engine.start();
  // Newer engines check often only until the first success. This has the same effect on the CPU time.
  const check = 'test: "[ -e /tmp/ready ] || { hypersync-compose ready && : >/tmp/ready; }"\n    interval: 5s';
  const file = `${PROJECT}/compose.yaml`;
  engine.write(file, engine.read(file).replace('test: [CMD, hypersync-compose, ready]', check));
  await run('chown -R 1234:1234 .');
  return () => engine.close();
});
beforeEach((context) => engine.diagnoseOnFailure(context));

const commandsOf = (heading: string): string => blocksOf(PAGE, heading)[0]!;
const run = (script: string) => engine.run(`cd ${PROJECT}\n${script}`);
const attempt = (script: string) => engine.attempt(`cd ${PROJECT}\n${script}`);
const inspect = (template: string, nodes = NODES) =>
  run(`docker inspect --format '${template}' ${nodes.map((node) => `hypersync-${node}-1`).join(' ')}`);
const startTimes = (nodes = NODES) => inspect('{{.State.StartedAt}} {{.State.Running}}', nodes);
const onEveryNode = (line: string, nodes = NODES): string => nodes.map(() => line).join('\n');
const hypersync = (node: string, words: string) => run(`docker exec hypersync-${node}-1 hypersync ${words}`);

function startWorkload(): Promise<Workload> {
  const client = `${PROJECT}/cluster/clients/admin`;
  return Workload.start(engine, {
    addresses: NODES.map((_, index) => `127.0.0.1:${7101 + index}`),
    ca: `${client}/ca.crt`,
    certificate: `${client}/client.crt`,
    key: `${client}/client.key`,
  });
}

it('starts a secure cluster without preparation', async () => {
  expect(commandsOf('Build the image')).toContain(`--tag ${IMAGE} `);
  expect(await engine.run(commandsOf('Start'))).toContain('The cluster has 4 members');
  await run(commandsOf('Connect'));

  const anonymous = `fetch('https://127.0.0.1:7201/v1/cluster').then(({ status }) => console.log(status))`;
  expect(await run(`NODE_EXTRA_CA_CERTS=cluster/ca.crt node -e "${anonymous}"`)).toBe('401');
  expect(await run('stat -c %u:%a cluster/ca.key cluster/clients/admin/client.key')).toBe('1234:600\n1234:600');
  expect(await inspect('{{.Config.User}} {{with .HostConfig}}{{.ReadonlyRootfs}} {{.CapDrop}}{{end}}', FOUNDERS)).toBe(
    onEveryNode('10001:10001 true [ALL]', FOUNDERS),
  );
  const isWritable = '{{range .Mounts}}{{if eq .Destination "/var/lib/hypersync"}}{{.RW}}{{end}}{{end}}';
  expect(await inspect(isWritable, FOUNDERS)).toBe(onEveryNode('false', FOUNDERS));
  const keys = await run(`docker exec hypersync-n1-1 find /etc /var -name ca.key -o -name signing.key`);
  expect(keys).toBe('/etc/hypersync/signing.key');
});

it('restores a backup into a smaller Raft cluster, with a license that only its owner can read', async () => {
  await run(`
    docker compose rm --stop --force n4
    rm -r cluster/n4
    sed -i '/^  n4:/,+4d; /- n4:/d' compose.yaml
    sed -i '/id: n4/d; s/simple-bft/raft\\n    config: ${JSON.stringify(SLOW_RAFT)}/' cluster/n?/node.yaml
    install -o 1234 -m 600 ../../license.jwt license/
    printf 'HYPERSYNC_TIER=Basic\\nHYPERSYNC_LICENSE_CHECK_SECONDS=20\\n' >.env
    ${commandsOf('From a backup')}`);
  expect(await hypersync('n3', 'read greeting')).toContain('hello');
});

it('upgrades the release and the image, and rolls both back without a registry', async () => {
  // A later test expects this renewal.
  await engine.vendor.workspace.publish('license', 'renew', '--customer', 'Customer', '--serial', 'renewed');
  await engine.publishRelease();
  await engine.tagImage('hypersync:next');
  await using workload = await startWorkload();
  await run(`sed -i 's/${IMAGE}/hypersync:next/' compose.yaml\n${commandsOf('Upgrade').replace('CORE', 'Basic')}`);
  expect(await hypersync('n1', 'status')).toContain('release 2 on "n1", "n2", "n3"');
  expect(await inspect('{{.Config.Image}}')).toBe(onEveryNode('hypersync:next'));

  await engine.vendor.stopRegistry();
  await run(commandsOf('Roll back'));
  await engine.vendor.startRegistry();
  expect(await hypersync('n1', 'status')).toContain('release 1 on "n1", "n2", "n3"');
  expect(await inspect('{{.Config.Image}}')).toBe(onEveryNode(IMAGE));
  expect((await workload.finish()).longestGapSeconds).toBeLessThan(30);
});

it('has taken the renewed license by itself', async () => {
  await engine.until('docker exec hypersync-n1-1 hypersync license | grep renewed');
});

it('stops a bad change at the node that is down, and restores the installation', async () => {
  const before = await startTimes(['n1', 'n3']);
  engine.write(`${PROJECT}/compose.override.yaml`, 'services: { n2: { command: ["false"] } }');
  // A failure without a new revision keeps the target of a rollback.
  expect((await attempt(`docker compose stop n2; ${DEPLOY} Basic`)).code).toBe(69);
  expect(engine.read(`${PROJECT}/.env.previous`)).toContain('HYPERSYNC_REVISION=2');
  const { code, stderr } = await attempt(`${DEPLOY} Basic --revision 2`);
  await run('rm compose.override.yaml');
  expect(code, stderr).toBe(69);
  expect(await startTimes(['n1', 'n3'])).toBe(before);
  expect(await run('docker exec hypersync-n1-1 readlink /var/lib/hypersync/current')).toBe('generations/1');
  expect(engine.read(`${PROJECT}/.env`)).toContain('HYPERSYNC_REVISION=1');
});

it('takes back a node that lost its volume and its certificate', async () => {
  await run(`rm cluster/n2/node.crt\n${commandsOf("Replace a node's volume")}`);
  expect(await hypersync('n2', 'read greeting')).toContain('hello');
});

it.each([`${DEPLOY} CORE --yes`, 'HYPERSYNC_TIER=CORE HYPERSYNC_ALLOW_LOSS=true docker compose up --detach'])(
  'keeps the running mechanism and every node after %s',
  async (command) => {
    const before = await startTimes();
    const { stderr } = await attempt(`${command} || docker compose logs install >&2`);
    expect(stderr).toContain('HS-1652');
    expect(await startTimes()).toBe(before);
  },
);

it('founds no second cluster from a blank majority, and recovers from the survivor', async () => {
  await run('docker compose down; docker volume rm hypersync_n{2,3}; docker compose up --detach n2 n3');
  await engine.until('docker logs hypersync-n2-1 2>&1 | grep node.waiting');
  await run(commandsOf('From a survivor'));
  await hypersync('n3', 'status --wait 60');
  expect(await hypersync('n3', 'read greeting')).toContain('hello');
});

it('prints steps that work for a refused client and for a lost majority', async () => {
  const refusal = await run('curl --silent --cacert cluster/ca.crt https://127.0.0.1:7201/v1/cluster');
  await run(printedCommands(refusal, 'To issue')[0].replace('NAME ROLE', 'shop write'));
  expect(await run('stat -c %u cluster/clients/shop/client.key')).toBe('1234');

  await run('docker compose kill n2 n3');
  const status = '{ docker exec hypersync-n1-1 hypersync status 2>&1 || true; }';
  await run(printedCommands(await engine.until(`${status} | grep 'lost for good'`), 'lost for good')[0]);
  await hypersync('n1', 'status --wait 60');
  const credentials =
    '--ca cluster/ca.crt --cert cluster/clients/shop/client.crt --key cluster/clients/shop/client.key';
  expect(await run(`hypersync get greeting --clients 127.0.0.1:7101 ${credentials}`)).toBe('hello');
});
