import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { checkOutput } from '@hypersync/manifest/output-schemas';
import { describe, expect, it } from 'vitest';
import { eventually } from '../../../test/world/member.ts';
import { inServedCluster, type SimulatedMember } from '../../../test/world/served-cluster.ts';
import { tokenFor } from '../../runtime/api/test/running.ts';
import { shareCluster } from '../../runtime/api/test/simulated.ts';
import { serveNode } from '../src/library/host.ts';
import { program, programWith, type Finished } from './program.ts';

/** One object, which its schema describes. */
async function json(finished: Promise<Finished>): Promise<Record<string, unknown>> {
  const { out } = await finished;
  const value = JSON.parse(out) as Record<string, unknown>;
  checkOutput(value);
  return value;
}

describe('commands against a running cluster', () => {
  let member: SimulatedMember;
  let folder: string;
  shareCluster({ mechanisms: ['raft', 'paxos', 'crdt'] }, (cluster) => {
    [member] = cluster.members;
    folder = cluster.folder;
  });
  const admin = (...argv: readonly string[]) => program(null, ...argv, '--api', member.api);
  const client = (...argv: readonly string[]) => program(null, ...argv, '--clients', member.clientAddress);

  it('read returns a proposed value', async () => {
    expect(await client('propose', 'color', 'blue')).toMatchObject({ code: 0, out: 'decided: color = blue\n' });
    expect(await client('read', 'color')).toMatchObject({ code: 0, out: 'blue' });
    expect(await json(client('propose', 'color', 'red', '--output', 'json'))).toMatchObject({
      kind: 'proposal',
      node: 'n1',
    });
    expect(await json(client('read', 'color', '--output', 'json'))).toMatchObject({ kind: 'reading', values: ['red'] });
    expect(await client('read', 'nothing')).toMatchObject({ code: 0, out: '', err: 'Key "nothing" has no value.\n' });
  });

  it('propose reads standard input up to the size limit', async () => {
    let chunks = 0;
    const from = (text: string, most: number) =>
      async function* stdin() {
        for (chunks = 0; chunks < most; chunks++) yield Buffer.from(text);
      };
    const write = (stdin: () => AsyncIterable<Uint8Array>) =>
      programWith({ stdin }, null, 'propose', 'piped', '-', '--clients', member.clientAddress);
    expect(await write(from('in parts, ', 2))).toMatchObject({ code: 0 });
    expect((await client('read', 'piped')).out).toBe('in parts, in parts, ');
    const refused = await write(from('x'.repeat(100_000), 1000));
    expect(refused).toMatchObject({ code: 65, err: expect.stringContaining('HS-1008') });
    expect(chunks).toBe(104);
  });

  it('a conditional propose writes only if the key has the expected value', async () => {
    expect(await client('propose', 'once', 'a', '--expected', '')).toMatchObject({ code: 0 });
    const refused = await client('propose', 'once', 'b', '--expected', '');
    expect(refused).toMatchObject({ code: 65, err: expect.stringContaining('HS-2018') });
    expect((await client('read', 'once')).out).toBe('a');
  });

  it('watch runs until interrupted', async () => {
    const stop = new AbortController();
    const lines: Record<string, unknown>[] = [];
    const stdout = {
      write: (text: string) => {
        lines.push(JSON.parse(text) as Record<string, unknown>);
        if (lines.at(-1)?.['kind'] === 'decision') stop.abort();
      },
    };
    const argv = ['watch', '--clients', member.clientAddress, '--output', 'json'];
    const watching = programWith({ stdout, interrupted: stop.signal }, null, ...argv);
    // The watch misses writes made before it has started.
    while (!stop.signal.aborted) await client('propose', 'seen', 'yes');
    expect((await watching).code).toBe(0);
    for (const line of lines) checkOutput(line);
    expect(lines.find(({ kind }) => kind === 'decision')).toMatchObject({ key: 'seen', value: 'yes' });
  });

  it('status shows the desired, installed and running state', async () => {
    const status = (...argv: readonly string[]) => admin('status', '--wait', '30', ...argv);
    expect(await json(status('--output', 'json'))).toMatchObject({
      desired: null,
      installed: null,
      running: { node: 'n1', mechanism: { id: 'raft' }, ready: true, members: [{}, {}, {}] },
      problem: null,
    });
    const { code, out } = await status();
    expect(code).toBe(0);
    expect(out).toMatch(
      /Node "n1" is ready\. The cluster has 3 members and is led by node "n\d"\.\nThe cluster tolerates 1 more failure\./,
    );
  });

  it('members lists the members of the cluster', async () => {
    expect(await json(admin('members', '--output', 'json'))).toMatchObject({
      members: [{ id: 'n1', peer: null }, {}, {}],
    });
    expect((await admin('members')).out).toMatch(/n2 +1 +connected/);
    expect(await admin('members', 'add', 'n4')).toMatchObject({ code: 64 });
    expect(await admin('members', 'remove', 'n4')).toMatchObject({ code: 64 });
    const add = (who: string, ...key: readonly string[]) => admin('members', 'add', `${who}=127.0.0.1:1`, ...key);
    expect(await add('n4')).toMatchObject({ code: 64, err: expect.stringContaining('--public-key') });
    const again = await add('n2', '--public-key', 'a'.repeat(64));
    expect(again).toMatchObject({ code: 64, err: expect.stringContaining('Node "n2" is already a member') });
  });

  it('snapshot saves, verifies and restores, and refuses a damaged file before writing', async () => {
    const file = join(folder, 'cluster.snapshot');
    await client('propose', 'kept', 'as it was');
    const saved = await json(admin('snapshot', 'save', file, '--output', 'json'));
    expect(saved).toMatchObject({ kind: 'snapshot', mechanism: 'raft', position: { class: 'total-order' } });
    await client('propose', 'kept', 'changed');
    await client('propose', 'newer', 'stays');
    const text = readFileSync(file, 'utf8');
    const damage = [text.replace('"kept"', '"Kept"'), text.slice(0, -200), `${text}{"key":"a","values":[]}\n`, 'x\n'];
    for (const [i, damaged] of damage.entries()) {
      const bad = join(folder, `damaged-${i}`);
      writeFileSync(bad, damaged);
      expect(await client('snapshot', 'restore', bad)).toMatchObject({ code: 65 });
    }
    expect((await client('read', 'kept')).out).toBe('changed');
    expect(await program(null, 'snapshot', 'verify', file)).toMatchObject({
      code: 0,
      out: expect.stringContaining('is intact'),
    });
    expect(await client('snapshot', 'restore', file)).toMatchObject({ code: 0 });
    expect((await client('read', 'kept')).out).toBe('as it was');
    expect((await client('read', 'newer')).out).toBe('stays');
  });

  it('snapshot: an unterminated line is rejected at the size limit', async () => {
    const { code, err } = await program(null, 'snapshot', 'verify', '/dev/zero');
    expect([code, err]).toEqual([65, expect.stringMatching(/HS-1008[^]*\/dev\/zero/)]);
  });

  it('select on a running cluster prints the migration command', async () => {
    expect(await json(admin('select', 'raft', '--output', 'json'))).toMatchObject({ nodes: [{ effect: 'unchanged' }] });
    const { code, err } = await admin('select', 'paxos');
    expect(code).toBe(78);
    expect(err).toContain('hypersync migrate start --to paxos');
  });

  it('a support bundle is readable and redacted', async () => {
    const file = join(folder, 'bundle.json');
    const told = await json(admin('support-bundle', '--out', file, '--output', 'json'));
    expect(told).toMatchObject({ kind: 'support-bundle', file });
    const bundle = JSON.parse(readFileSync(file, 'utf8')) as Record<string, unknown>;
    expect(bundle).toMatchObject({
      cluster: { node: 'n1' },
      installation: { missing: expect.stringContaining('HS-2001') },
    });
    expect(await admin('support-bundle', '--out', file)).toMatchObject({ code: 73 });
  });

  it('migrate plans and starts a migration, and reports its status', async () => {
    expect(await json(admin('migrate', 'plan', '--to', 'paxos', '--output', 'json'))).toMatchObject({
      possible: true,
      move: 'direct',
    });
    expect((await admin('migrate', 'plan', '--to', 'crdt')).out).toMatch(/requires --allow-weaker/);
    expect(await admin('migrate', 'start', '--to', 'crdt')).toMatchObject({
      code: 78,
      err: expect.stringContaining('HS-2055'),
    });
    expect(await json(admin('migrate', 'start', '--to', 'paxos', '--output', 'json'))).toMatchObject({
      epoch: 2,
      effect: 'migrated',
    });
    expect(await json(admin('migrate', 'status', '--output', 'json'))).toMatchObject({ epoch: 2, mechanism: 'paxos' });
    expect((await admin('migrate', 'verify')).out).toMatch(/^Epoch 2 of paxos: (Every member|No member)/);
    await eventually(async () =>
      expect((await admin('migrate', 'verify')).out).toBe(
        'Epoch 2 of paxos: Every member started with the same state. The epoch certificate is signed by "n1", "n2", "n3" (high confidence).\n',
      ),
    );
    expect(await json(admin('migrate', 'verify', '--output', 'json'))).toMatchObject({
      certificate: { epoch: 2, mechanism: 'paxos', signatures: [{ member: 'n1' }, { member: 'n2' }, { member: 'n3' }] },
    });
    expect(await json(admin('migrate', 'abort', '--output', 'json'))).toMatchObject({ cancelled: false });
    expect((await client('read', 'once')).out).toBe('a');
  });
});

it('a migration warns about a member that it could not check', () =>
  inServedCluster({ mechanisms: ['raft', 'paxos'] }, async ({ members: [asked, , dead] }) => {
    await asked.node.propose('first');
    await dead.stop();
    const { code, out, err } = await program(null, 'migrate', 'start', '--to', 'paxos', '--api', asked.api);
    expect([code, out]).toEqual([0, 'The migration is complete: paxos, epoch 2.\n']);
    expect(err.match(/Warning: Node "\w+" is unreachable/g)).toEqual([`Warning: Node "${dead.id}" is unreachable`]);
  }));

describe('choosing the target node', () => {
  it('an unreachable node gives exit 69 and names the address', () =>
    inServedCluster({ mechanisms: ['raft'], nodes: ['n1'] }, async () => {
      const finished = await program(null, 'status', '--api', 'http://127.0.0.1:1');
      expect(finished).toMatchObject({ code: 69, err: expect.stringContaining('http://127.0.0.1:1 is unreachable') });
    }));

  it('a missing address is an error that names the flags to set', async () => {
    for (const argv of [['status'], ['read', 'x']]) {
      const { code, err } = await program(null, ...argv);
      expect([code, err]).toEqual([64, expect.stringContaining('--config node.yaml')]);
    }
  });

  it('sends the token from a file, and reports a rejection by the API', () =>
    inServedCluster({ mechanisms: ['raft'] }, async (cluster) => {
      const options = { host: cluster.world.installed.host, credentials: null, tokens: [tokenFor('read')] };
      const guarded = await serveNode(cluster.members[0].node, { ...options, apiAddress: '127.0.0.1:0' });
      const file = cluster.write('token', 'secret-read\n');
      const ask = (...argv: readonly string[]) => program(null, ...argv, '--api', guarded.apiUrl!);
      expect(await ask('members')).toMatchObject({ code: 77, err: expect.stringContaining('HS-2301') });
      expect(await ask('members', '--token-file', file)).toMatchObject({ code: 0 });
      const refused = await ask('migrate', 'start', '--to', 'raft', '--token-file', file);
      expect(refused).toMatchObject({ code: 77, err: expect.stringContaining('HS-2302') });
      await guarded.close();
    }));
});
