import { gzipSync } from 'node:zlib';
import { sha512Hex, toUtf8 } from '@hypersync/base';
import { withDescendants } from '@hypersync/base/command-line';
import { checkOutput } from '@hypersync/manifest/output-schemas';
import { createFakeVendor, fakeRegistry, memoryLockFiles } from '@hypersync/testkit';
import type { Command } from 'commander';
import { Header } from 'tar';
import { expect, it } from 'vitest';
import about from '../../package.json' with { type: 'json' };
import { commandTree } from '../../src/program.ts';
import { passed, ROOT, writeSecret, type Run } from '../fixture.ts';
import { RealHost } from '../real-host.ts';
import { ServiceHost } from '../services/service-host.ts';

/** The commands that change no installation, apart from the signed metadata that it caches. */
const READING = [
  'status',
  'verify',
  'generations',
  'doctor',
  'releases',
  'fingerprint',
  'completion',
  'plan',
  'bundle',
];
const GROUPS = ['reports', 'reports status', 'reports show', 'services', 'services status'];
/** The service that carries out what its cluster has decided. `hypersync upgrade` has the dry run for that. */
const SERVICES = ['updater'];

/** A host with services, two generations of Basic and a newer release to go to. It records its effects. */
class Subject extends ServiceHost {
  effects = 0;
  readonly locks = memoryLockFiles();

  static async prepare(): Promise<Subject> {
    const vendor = await createFakeVendor({ mechanisms: ['gossip', 'raft'], tiers: ['core', 'basic'] });
    const host = new Subject(vendor);
    const count = <T>(result: T): T => {
      host.effects++;
      return result;
    };
    await host.put('/run/systemd/system/.keep', '');
    host.selfTest = () => passed;
    host.registry = () => ({ ...fakeRegistry(vendor), sendReport: async () => count(undefined) });
    host.overrides = {
      locks: host.locks,
      runProgram: async (_, [verb]) => (verb === 'list-units' ? host.answer(verb) : count({ ok: true, output: '' })),
      runRuntime: async () => count({ exitCode: 0, stdout: JSON.stringify(host.enrollment) }),
    };
    await host.publishUnits('2.0.0');
    await host.run('--tier', 'basic', '--license', writeSecret(await vendor.license('basic')));
    await host.publishUnits('2.1.0');
    await host.run('upgrade');
    await host.run('services', 'install');
    return host;
  }

  get enrollment(): object {
    const changed = this.read('/etc/hypersync/a/enrollment.json') === null;
    const cluster = { state: 'member', mechanism: 'raft', members: ['a'] };
    return { schemaVersion: 1, kind: 'enrollment', node: 'a', address: 'a:7000', changed, ...cluster };
  }
}

type Step = (host: Subject) => unknown;
const run =
  (...argv: string[]): Step =>
  (host) =>
    host.run(...argv);
const release: Step = (host) => host.publishUnits('3.0.0');
const enroll: Step = (host) => host.put('/etc/hypersync/a/enrollment.json', '{"stage":"member"}');
const revokeAnother: Step = ({ vendor }) => {
  vendor.revokedSerials.push('OF-ANOTHER');
  vendor.publish();
};
const runNode: Step = (host) => (host.answer = () => ({ ok: true, output: 'hypersync@a.service loaded' }));
const withhold: Step = async (host) => {
  await release(host);
  host.registry = () => ({ ...fakeRegistry(host.vendor), tarball: async () => toUtf8('something else') });
};
const lock: Step = (host) => host.locks.acquire(host.file(`${ROOT}/lock/write`, ''), 'exclusive');
const uninstall = run('uninstall', '--yes');

/** Each row has a command, its arguments, what happens before it, and the `changed` or the error that it ends with. */
const ROWS: readonly (readonly [command: string, flags: string, before: Step | null, outcome: boolean | string])[] = [
  ['', '--tier core', uninstall, true],
  ['', '--tier basic', uninstall, 'HS-1301'],
  ['', '--tier basic', null, false],
  ['', '--tier basic', revokeAnother, false],
  ['', '--tier basic --license RENEWED', null, true],
  ['', '--tier basic --release 3', null, true],
  ['', '--tier basic --registry https://mirror.example', null, true],
  ['', '--tier core', null, 'HS-1612'],
  ['', '--tier core --yes', null, true],
  ['', '--tier core --root /run/systemd', null, 'HS-1507'],
  ['', '--tier core --init', uninstall, true],
  ['', '--tier basic --init', enroll, false],
  ['', '--tier basic --init --license RENEWED', enroll, true],
  ['', '--tier core --init', enroll, 'HS-1002'],
  ['apply', '/tmp/plan.json', run('plan', '--tier', 'core', '--out', '/tmp/plan.json'), true],
  ['upgrade', '', release, true],
  ['upgrade', '', withhold, 'HS-1211'],
  ['upgrade', '', (host) => host.disk.remove(`${ROOT}/bin/hypersync`), true],
  ['rollback', '', null, true],
  ['rollback', '--to 2', null, false],
  ['rollback', '', run('rollback'), 'HS-1611'],
  ['rollback', '', lock, 'HS-1502'],
  ['prune', '--keep 0', null, true],
  ['prune', '', null, false],
  ['validate', '', null, false],
  ['validate', '', (host) => host.disk.remove(`${ROOT}/bin/hypersync`), true],
  ['uninstall', '--yes', null, true],
  ['uninstall', '--yes', uninstall, false],
  ['uninstall', '--yes', runNode, 'HS-1660'],
  ['uninstall', '', null, 'HS-1612'],
  ['license', 'RENEWED', null, true],
  ['license', '--refresh', revokeAnother, false],
  ['license', 'FOREIGN', null, 'HS-1635'],
  ['self-update', '', null, false],
  ['self-update', '--rollback', null, 'HS-1633'],
  ['reports enable', '', null, true],
  ['reports enable', '', run('reports', 'enable'), false],
  ['reports send', '', run('reports', 'enable'), true],
  ['reports send', '', null, 'HS-1641'],
  ['reports disable', '', run('reports', 'enable'), true],
  ['reports disable', '', null, false],
  ['services install', '', run('services', 'remove'), true],
  ['services install', '', null, false],
  ['services remove', '', null, true],
  ['services remove', '', runNode, 'HS-1660'],
];

it('every command either has a dry run and a row here, or is known to change nothing', () => {
  const nameOf = (command: Command): string =>
    command.parent === null ? '' : `${nameOf(command.parent)} ${command.name()}`.trim();
  const commands = [...withDescendants(commandTree(() => {}))];
  const named = (hasDryRun: boolean): readonly string[] =>
    commands.filter(({ options }) => options.some(({ long }) => long === '--dry-run') === hasDryRun).map(nameOf);
  expect(new Set(named(true))).toEqual(new Set(ROWS.map(([command]) => command)));
  expect(new Set(named(false))).toEqual(new Set([...READING, ...GROUPS, ...SERVICES]));
});

/** Returns a result without what only the real run can know. */
function comparable({ code, json }: Run): unknown {
  checkOutput(json);
  const { selfTest: _selfTest, report: _report, ...rest } = json;
  return { code, ...rest };
}

it.each(ROWS)('the dry run of "%s %s" writes nothing and agrees with the real run (row %#)', async (...row) => {
  const [command, flags, before, outcome] = row;
  const host = await Subject.prepare();
  await before?.(host);
  const licenses: Readonly<Record<string, object>> = { RENEWED: { serial: 'NEW' }, FOREIGN: { customer: 'Other' } };
  const argv = await Array.fromAsync(`${command} ${flags}`.match(/\S+/g)!, async (word) =>
    word in licenses ? writeSecret(await host.vendor.license('basic', licenses[word])) : word,
  );
  const untouched = [host.disk.fingerprint(), host.effects];
  const dry = await host.json(...argv, '--dry-run');
  expect([host.disk.fingerprint(), host.effects]).toEqual(untouched);
  const real = await host.json(...argv);
  expect([dry, real].map(({ json }) => json.changed ?? json.error.code)).toEqual([outcome, outcome]);
  // The real result of --init is that of the runtime.
  const same = real.json.kind === 'enrollment' ? dry : real;
  expect(comparable(dry)).toEqual(comparable(same));
});

it('the dry runs of an installation and a self-update leave a real disk alone, and say what they are', async () => {
  const host = new RealHost(await createFakeVendor({ mechanisms: ['gossip'], tiers: ['core'] }));
  const { stdout } = await host.run('--tier', 'core', '--dry-run');
  expect(stdout).toMatch(/^This was a dry run. The command would change this host, and print:\n {2}Installed CORE/);
  expect([stdout.includes('Self-test'), host.overrides.fs!.stat(host.root)]).toEqual([false, null]);

  await host.run('--tier', 'core');
  const code = toUtf8('console.log("next");');
  const header = Buffer.alloc(512);
  new Header({ path: 'package/hyper-install.mjs', mode: 0o644, size: code.length, type: 'File' }).encode(header, 0);
  const archive = gzipSync(Buffer.concat([header, code, Buffer.alloc(1536 - code.length)]));
  const files = { 'hyper-install.mjs': sha512Hex(code) };
  const list = { schemaVersion: 1, sequence: 1, version: about.version, release: 0, files };
  host.vendor.publish({
    top: (targets) => {
      targets.set('installers.json', toUtf8(JSON.stringify(list)));
      targets.set('installer-archive.json', toUtf8(JSON.stringify(archive.toString('base64'))));
    },
  });
  expect((await host.json('self-update', '--dry-run')).json).toMatchObject({ changed: true, outcome: 'updated' });
  expect((await host.json('self-update', '--check')).json).toMatchObject({ changed: false, outcome: 'available' });
});
