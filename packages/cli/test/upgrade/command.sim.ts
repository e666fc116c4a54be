import { mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { HyperSyncError } from '@hypersync/base';
import type { Host } from '@hypersync/host';
import { checkOutput } from '@hypersync/manifest/output-schemas';
import { beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { eventually } from '../../../../test/world/member.ts';
import type { SimulatedMember } from '../../../../test/world/served-cluster.ts';
import { FakeUpgrades, PLAN, statusAt } from '../../../runtime/host/test/fake-upgrades.ts';
import { FakeLicenses } from '../../../runtime/host/test/license/fake-licenses.ts';
import { shareCluster } from '../../../runtime/api/test/simulated.ts';
import type { Environment } from '../../src/environment.ts';
import { programWith, type Finished } from '../program.ts';

const REASON = 'Node "n2" did not come back.';
const DONE = statusAt({ state: 'done' }, 'upgraded');
const RESTARTING = statusAt({ state: 'restarting' }, 'upgraded', 'restarting', 'prepared');
const ROLLED_BACK = statusAt({ state: 'rolled-back', reason: REASON }, 'reverted', 'reverted', 'unchanged');
const STUCK = statusAt({ state: 'rolling-back', reason: REASON, isStuck: true }, 'upgraded', 'reverting', 'unchanged');

let asked: SimulatedMember;
let installed: Host;
let fake: FakeUpgrades;
let licenses: FakeLicenses;
shareCluster({ mechanisms: ['raft', 'paxos'] }, ({ members, world }) => {
  [asked] = members;
  installed = world.installed.host;
});
beforeEach(() => {
  fake = new FakeUpgrades();
  asked.node.upgrades = fake;
  asked.node.licenses = licenses = new FakeLicenses();
});

function run(line: string, changes: Partial<Environment> = {}): Promise<Finished> {
  return programWith(changes, null, ...line.split(' '), '--api', asked.api);
}

async function json(line: string): Promise<Finished & { readonly result: unknown }> {
  const finished = await run(`${line} --output json`);
  const result: unknown = JSON.parse(finished.out);
  checkOutput(result);
  return { ...finished, result };
}

const starts = (): readonly object[] => fake.requests.filter((request) => 'start' in request);

describe('upgrade', () => {
  it('shows the plan, starts the planned release and prints each step once', async () => {
    fake.afterRequest = [RESTARTING, RESTARTING, DONE];
    const { code, err, result } = await json('upgrade --channel stable --yes --soak 0 --step-timeout 30');
    expect(code).toBe(0);
    expect(result).toMatchObject({ ...DONE, plan: PLAN, error: null });
    expect(starts()).toMatchObject([{ start: { channel: 'stable', expected: 8, soakSeconds: 0, timeoutSeconds: 30 } }]);
    expect(err).toMatch(/release 8 \(2030\.1\)[^]*n1 +7 +yes +raft 1\.0\.0 -> 1\.0\.1/);
    expect(err.match(/"n2" is \w+/g)).toEqual(['"n2" is restarting', '"n2" is upgraded']);
  });

  it('starts nothing in a dry run, or if there is nothing to do', async () => {
    expect(await run('upgrade plan')).toMatchObject({ code: 0, out: expect.stringContaining('a leak') });
    fake.planned = { ...PLAN, isPending: false };
    expect(await run('upgrade')).toMatchObject({ code: 0, out: expect.stringContaining('nothing to do') });
    fake.script = [DONE];
    expect((await json('upgrade')).result).toMatchObject({ changed: false, upgrade: null });
    expect(starts()).toEqual([]);
  });

  it('exits with 2 if it stops at a required step', async () => {
    fake.planned = { ...PLAN, target: 9 };
    fake.afterRequest = [DONE];
    expect((await run('upgrade plan')).code).toBe(0);
    expect(await run('upgrade --yes')).toMatchObject({ code: 2, out: expect.stringContaining('9 is not installed') });
  });

  it('names the pin and the warnings if there is nothing to do', async () => {
    const members = PLAN.members.map((member) => ({ ...member, warnings: ['release 9 was rolled back'] }));
    fake.planned = { ...PLAN, isPending: false, channel: null, members };
    expect((await run('upgrade')).out).toMatch(/pinned to it.*"n1", "n2".*: release 9 was rolled back/s);
  });

  it('refuses a policy for a channel that the vendor does not have', async () => {
    fake.planned = {
      ...PLAN,
      problems: ['Node "n1" cannot be upgraded. HS-1622: The vendor has no channel "stabel".'],
    };
    const { code, err } = await run('upgrade auto enable --channel stabel --window sun\t2:00\t3h');
    expect([code, err]).toEqual([65, expect.stringContaining('HS-1622')]);
    expect((await run('upgrade auto')).out).toBe('Unattended upgrades are off.\n');
  });

  it('shows the policy through another member if the first is down', async () => {
    const apis = `http://127.0.0.1:1,${asked.api}`;
    expect(await programWith({}, null, 'upgrade', 'auto', '--api', apis)).toMatchObject({ code: 0 });
  });

  it('needs --yes without a terminal', async () => {
    expect(await run('upgrade')).toMatchObject({ code: 64, err: expect.stringMatching(/HS-1612[^]*--yes/) });
    expect(starts()).toEqual([]);
  });

  it.each([
    ['Yes\n', 0, 1],
    ['\n', 64, 0],
    ['yesterday\n', 64, 0],
  ])('on a terminal, the answer %j exits with %i', async (answer, code, count) => {
    const stdin = async function* () {
      yield Buffer.from(answer);
    };
    const finished = await run('upgrade', { stdin, isInteractive: () => true });
    expect(finished).toMatchObject({ code, err: expect.stringContaining('[y/N]') });
    expect(starts()).toHaveLength(count);
  });

  it('refuses a plan with problems, also in a dry run', async () => {
    fake.planned = { ...PLAN, isPending: false, problems: ['Node "n3" has no updater.'] };
    for (const line of ['upgrade --yes', 'upgrade plan'])
      expect(await json(line)).toMatchObject({ code: 65, err: expect.stringMatching(/HS-2800[^]*has no updater/) });
    expect(starts()).toEqual([]);
  });

  it('needs --allow-downtime if the quorum would be lost', async () => {
    fake.planned = { ...PLAN, needsDowntime: true };
    expect((await run('upgrade --yes')).code).toBe(65);
    expect((await run('upgrade --yes --allow-downtime')).code).toBe(0);
    expect(starts()).toMatchObject([{ start: { allowDowntime: true } }]);
  });

  it('does not start during another upgrade', async () => {
    fake.script = [RESTARTING];
    expect(await run('upgrade --yes')).toMatchObject({ code: 75, err: expect.stringContaining('upgrade watch') });
  });

  it('reports a rollback with its reason and the releases, in one JSON object', async () => {
    fake.afterRequest = [ROLLED_BACK];
    const { code, err, result } = await json('upgrade --yes');
    expect(code).toBe(82);
    expect(result).toMatchObject({ ...ROLLED_BACK, error: { code: 'HS-2802' } });
    expect(err).toContain(`rolled back. ${REASON} The members run release 7 on "n1", "n2", "n3".`);
  });

  it('follows an upgrade that started although the response was lost', async () => {
    fake.start = async () => {
      fake.script = [RESTARTING, DONE];
      throw new HyperSyncError('HS-2213', 'The connection closed.');
    };
    expect((await run('upgrade --yes')).code).toBe(0);
  });

  it('leaves the upgrade running when interrupted, and says how to get back to it', async () => {
    fake.afterRequest = [RESTARTING];
    const interrupted = new AbortController();
    const finished = run('upgrade --yes', { interrupted: interrupted.signal });
    await eventually(() => expect(starts()).toHaveLength(1));
    interrupted.abort();
    const { code, err } = await finished;
    expect(code).toBe(130);
    for (const action of ['watch', 'abort']) expect(err).toContain(`upgrade ${action} --api ${asked.api}`);
    expect(fake.requests).toHaveLength(2);
  });

  it.each([
    'upgrade --release 8 --channel stable',
    'upgrade --soak 3601',
    'upgrade --step-timeout 0',
    'upgrade abrot --yes',
    'upgrade abort --dry-run',
  ])('rejects "%s" before it asks the cluster', async (line) => {
    expect((await run(line)).code).toBe(64);
    expect(fake.requests).toEqual([]);
  });
});

describe('the subcommands of upgrade', () => {
  it('status shows a failed upgrade and exits with 0', async () => {
    fake.script = [ROLLED_BACK];
    expect(await json('upgrade status')).toMatchObject({ code: 0, result: ROLLED_BACK });
    expect((await run('upgrade status')).out).toMatch(/n3 +7 +unchanged +connected[^]*did not come back/);
  });

  it('watch does not take an older upgrade for the outcome', async () => {
    fake.script = [statusAt({ id: 'first', state: 'done' }, 'upgraded'), RESTARTING, ROLLED_BACK];
    expect((await run('upgrade watch')).code).toBe(82);
  });

  it('watch reports a stuck upgrade', async () => {
    fake.script = [STUCK];
    const err = expect.stringMatching(/HS-2803[^]*release 8 on "n1"; release 7 on "n2", "n3"/);
    expect(await run('upgrade watch')).toMatchObject({ code: 83, err });
  });

  it('abort exits with 0 once the abort has completed', async () => {
    fake.script = [STUCK];
    fake.afterRequest = [STUCK, statusAt({ state: 'stopped' }, 'upgraded', 'unchanged', 'unchanged')];
    expect(await json('upgrade abort --keep')).toMatchObject({ code: 0, result: { upgrade: { state: 'stopped' } } });
    expect(fake.requests).toMatchObject([{ abort: { keep: true } }]);
  });

  it('abort fails if the upgrade was done first', async () => {
    fake.script = [RESTARTING];
    expect(await run('upgrade abort')).toMatchObject({ code: 65, err: expect.stringContaining('before the abort') });
  });
});

describe.each(['status', 'members'])('%s', (command) => {
  it.each([
    ['in progress', RESTARTING, /release 8 \(2030\.1\) is in progress[^]*upgrade watch/],
    ['stuck', STUCK, /is stuck\.\nNode "n2" did not come back/],
    ['failed', ROLLED_BACK, /was rolled back\.\nNode "n2" did not come back/],
  ])('shows an upgrade that is %s', async (_, status, text) => {
    fake.script = [status];
    expect((await run(command)).out).toMatch(text);
    const members = status.members.map(({ id, release, step }) => ({ id, release, upgradeStep: step }));
    const facts = { upgrade: status.upgrade, members };
    expect((await json(command)).result).toMatchObject(command === 'status' ? { running: facts } : facts);
  });

  it('shows the release of each member', async () => {
    fake.script = [RESTARTING];
    const text = command === 'status' ? /release 8 on "n1"; release 7 on "n2"/ : /n2 .* 7 \(restarting\)/;
    expect((await run(command)).out).toMatch(text);
  });
});

it('status advises a manual restart only without updaters and without an upgrade', async () => {
  const host = Promise.resolve({ ...installed, generation: installed.generation + 1 });
  const advice = async (): Promise<string> => {
    const { out } = await programWith({ env: { HYPERSYNC_API: asked.api } }, host, 'status');
    return out.slice(out.indexOf('The node runs generation'));
  };
  expect(await advice()).toContain('Run hypersync upgrade');
  fake.script = [RESTARTING];
  expect(await advice()).toMatch(/^The node runs generation \d+\. Leave generation \d+ to the upgrade in progress\.$/m);
  asked.node.upgrades = null;
  expect(await advice()).toContain('Restart it');
});

function licenseFile(token: string): string {
  const folder = mkdtempDisposableSync(`${tmpdir()}/license-`);
  onTestFinished(() => folder.remove());
  const file = `${folder.path}/license.jwt`;
  writeFileSync(file, `\uFEFF${token}\r\n`);
  return file;
}

const serials = () => licenses.members.map(({ license }) => license?.serial);

describe('license set', () => {
  it('reports the same change as its dry run, and names a member that is down', async () => {
    const command = `license set ${licenseFile('L-2')}`;
    expect((await json(`${command} --dry-run`)).result).toMatchObject({ changed: true });
    expect(serials()).toEqual(['L-1', 'L-1', 'L-1']);
    expect((await json(command)).result).toMatchObject({ changed: true });
    expect((await json(command)).result).toMatchObject({ changed: false });
    expect((await run('license')).out).toMatch(/n3 +L-2 +Acme, PRO, no end/);

    licenses.members[2] = { ...licenses.members[2]!, isReachable: false };
    const { code, out } = await run(`license set ${licenseFile('L-3')}`);
    expect([code, out]).toEqual([0, expect.stringContaining('take it when they return: "n3"')]);
  });

  it('fails if a member that is up cannot take the license', async () => {
    licenses.members[1] = { ...licenses.members[1]!, problem: 'Its key is unknown.' };
    expect((await run(`license set ${licenseFile('L-2')}`)).err).toMatch(/HS-2806.*"n2".*Its key is unknown/s);
  });
});

describe('upgrade --tier', () => {
  const planned = { ...PLAN, tier: 'pro' };
  const mechanism = () => asked.node.epoch.mechanism;

  it.each(['--license FILE', '--mechanism paxos', '--tier PRO --allow-weaker', '--tier Gold'])(
    'refuses %s',
    async (flags) => {
      expect((await run(`upgrade ${flags}`)).code).toBe(64);
      expect(fake.requests).toEqual([]);
    },
  );

  it('neither migrates nor changes the license after a rollback, or in a dry run', async () => {
    [fake.planned, fake.afterRequest] = [planned, [ROLLED_BACK]];
    const command = `upgrade --tier PRO --license ${licenseFile('L-2')} --mechanism paxos --yes`;
    expect((await json(`${command} --dry-run`)).result).toMatchObject({ changed: true, migration: { to: 'paxos' } });
    expect(await json(command)).toMatchObject({ code: 82, result: { changed: false } });
    expect([mechanism(), serials()[0]]).toEqual(['raft', 'L-1']);
  });

  it('ends with the license and the migration, which a repeated command completes', async () => {
    fake.planned = { ...planned, isPending: false };
    const command = `upgrade --tier PRO --license ${licenseFile('L-2')} --mechanism paxos --yes`;
    expect(await json(command)).toMatchObject({ code: 0, result: { changed: true } });
    expect([mechanism(), serials()[0], starts()]).toEqual(['paxos', 'L-2', []]);
    for (const flag of ['', ' --dry-run'])
      expect((await json(command + flag)).result).toMatchObject({ changed: false });
  });

  it('migrates before the restarts if the tier lacks the running mechanism', async () => {
    [fake.planned, fake.afterRequest] = [{ ...PLAN, tier: 'basic', migratesFirst: true }, [ROLLED_BACK]];
    const { err, ...finished } = await json('upgrade --tier basic --mechanism raft --yes');
    expect(err).toMatch(/Move to Basic release 8[^]*First, the cluster migrates from paxos to raft/);
    expect(finished).toMatchObject({ code: 82, result: { changed: true } });
    expect([mechanism(), starts()]).toMatchObject(['raft', [{ start: { tier: 'basic' } }]]);
  });
});
