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
  {
    name: 'fintech-platform',
    mechanisms: ['raft', 'pbft', 'tendermint'],
    ids: ['n1', 'n2', 'n3', 'n4'],
    role: 'admin',
  },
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
  if (name === 'fintech-platform') await auditAfterChanges(workspace, dirname(program));
});

/** Adds a member, removes another and migrates, and then audits the payment with a record from before and after. */
async function auditAfterChanges(workspace: Workspace, example: string): Promise<void> {
  const at = (id: string, line: string) => workspace.succeed(workspace.on(id), line);
  await at('n1', 'governance epochs --out before.json');
  const [add] = /members add \S+ --public-key \w+/.exec(await workspace.certify(['n5'], 'pbft'))!;
  await workspace.serve(workspace.on('n5')).started;
  await at('n2', add);
  await at('n2', 'members remove n1');
  await at('n2', 'migrate start --to tendermint');
  await at('n5', 'status --wait 30');
  await at('n5', 'governance epochs --out after.json');

  const audit = (record: string, receipt = 'cluster/payment.receipt') =>
    run(process.execPath, [
      join(example, 'audit.ts'),
      ...[record, receipt].map((file) => join(workspace.folder, file)),
    ]);
  for (const record of ['before.json', 'after.json']) {
    const { code, stdout } = await audit(record);
    expect([code, stdout]).toEqual([0, 'payments/closing = {"to":"ada","cents":10160}, in epoch 2\n']);
  }
  const real = readFileSync(join(workspace.folder, 'cluster/payment.receipt'), 'latin1');
  writeFileSync(join(workspace.folder, 'forged.receipt'), real.replace('10160', '99999'), 'latin1');
  expect(await audit('after.json', 'forged.receipt')).toMatchObject({ code: 1, stdout: '' });

  writeFileSync(join(workspace.folder, 'late.txt'), (await at('n5', 'put invoice paid --if-absent --receipt')).out);
  const verify = 'verify-receipt late.txt --record before.json --key invoice --if-absent --value';
  expect((await workspace.succeed({}, `${verify} paid`)).out).toContain('of epoch 5');
  expect((await workspace.run({}, `${verify} open`)).err).toContain('HS-2683');
}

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
