import { readFileSync, writeFileSync } from 'node:fs';
import { delimiter, dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, it, onTestFinished } from 'vitest';
import { Workspace } from '../../packages/cli/test/served-nodes.ts';
import { hostWith } from '../../packages/runtime/api/test/running.ts';
import { freePort } from '../../packages/runtime/network/src/primitives/free-port.ts';
import { NodeHost } from './harness/nodes.ts';
import { run } from './harness/vendor.ts';

const EXAMPLES_DIR = fileURLToPath(new URL('../../packages/examples', import.meta.url));

/** A cluster starts with the first of its mechanisms. */
const EXAMPLES = [
  { name: 'field-notes', mechanisms: ['crdt'], ids: ['north', 'river', 'south'] },
  { name: 'fintech-platform', mechanisms: ['raft', 'pbft'], ids: ['n1', 'n2', 'n3', 'n4'], role: 'admin' },
  { name: 'job-queue', mechanisms: ['raft'], ids: ['n1', 'n2', 'n3'] },
  { name: 'quantum-research', mechanisms: ['geometric-consensus'], ids: ['delft', 'kyoto', 'oslo', 'quito'] },
  { name: 'verification-services', mechanisms: ['paxos'], ids: ['n1', 'n2', 'n3'] },
];

it.each(EXAMPLES)('the example $name prints what its README shows', async ({ name, mechanisms, ids, role }) => {
  const workspace = new Workspace(hostWith(...mechanisms));
  await workspace.certify(ids, `${mechanisms[0]} --clients app=${role ?? 'write'}`);
  await Promise.all(ids.map((id) => workspace.serve(workspace.on(id)).started));
  const program = join(EXAMPLES_DIR, 'src', name, 'main.ts');
  const { code, stdout, stderr } = await run(process.execPath, [program, join(workspace.folder, 'cluster')]);
  expect([code, stderr]).toEqual([0, '']);
  expect(stdout.length).toBeGreaterThan(0);
  expect(readFileSync(join(dirname(program), 'README.md'), 'utf8')).toContain(`\n${stdout}\`\`\``);
});

it('the robot fleet loses no reading while one robot is offline, one joins and one is removed', async () => {
  const host = await NodeHost.create();
  onTestFinished(() => host.remove());
  const founders = await host.configure('robot-fleet', { mechanism: 'gossip', ids: ['r1', 'r2', 'r3'] });
  const joiners = await host.configure('robot-fleet', { mechanism: 'gossip', ids: ['r4'] });
  for (const path of [...founders, ...joiners]) {
    const address = `api_address: "127.0.0.1:${await freePort()}"`;
    writeFileSync(path, readFileSync(path, 'utf8').replace(/api_address: .*/, address));
  }
  const program = join(EXAMPLES_DIR, 'src/robot-fleet/main.ts');
  const PATH = [join(host.folder, 'root/bin'), process.env['PATH']].join(delimiter);
  const { code, stdout, stderr } = await run(process.execPath, [program, join(host.folder, 'robot-fleet')], { PATH });
  expect([code, stderr]).toEqual([0, '']);
  for (const robot of ['r1', 'r3', 'r4']) expect(stdout).toContain(`${robot} has 60 readings and lacks 0`);
  expect(readFileSync(join(dirname(program), 'README.md'), 'utf8')).toContain(`\n${stdout}\`\`\``);
});
