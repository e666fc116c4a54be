import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { openStore } from '@hypersync/store';
import { faultyDisk, memoryLockFiles, rememberSignatures, type DiskFault } from '@hypersync/testkit';
import { failed, passed, type Run } from '../../installer/test/fixture.ts';
import type { SelfTestOutcome } from '@hypersync/installer';
import { hitEveryOperation, type Fault } from '../crash/model.ts';
import { makeScenarios } from '../crash/scenarios.ts';
import { IS_LONG } from '../strict.ts';
import { asRun, type AttackCase, type AttackRow, type Bench } from './fixture.ts';

/** The distance between the fault points of a case that `test/crash/model.test.ts` also has. */
const SAMPLED = IS_LONG ? 1 : 8;

/** Runs one command with one kind of fault at every `stride`th operation. `test/crash` has the full matrix. */
function everywhere(command: 'upgrade' | 'rollback', fault: Fault, stride = 1): AttackCase {
  const lasting = fault.lasting === undefined ? '' : ` ${fault.lasting}`;
  return {
    label: `${command}, ${fault.kind}${lasting} at ${stride === 1 ? 'every operation' : `one operation in ${stride}`}`,
    command: () =>
      asRun(async () => {
        const box = mkdtempSync(join(tmpdir(), 'hypersync-attack-'));
        const forgetSignatures = rememberSignatures();
        try {
          const scenarios = await makeScenarios(box, 'basic', IS_LONG ? ['gossip', 'crdt'] : ['gossip']);
          const scenario = scenarios.find((one) => one.name === command);
          if (scenario === undefined) throw new Error(`no scenario ${command}`);
          const { points } = await hitEveryOperation(scenario, fault, (index) => index % stride === 0);
          if (points === 0) throw new Error('nothing was hit');
        } finally {
          forgetSignatures();
          rmSync(box, { recursive: true, force: true });
        }
      }),
    expected: 'accepted',
  };
}

async function release(bench: Bench, version: string): Promise<void> {
  await bench.vendor.addPlugin('raft', version);
  bench.vendor.publish();
}

/** Installs two generations, leaving the second active. */
async function twice(bench: Bench): Promise<void> {
  await bench.installOnce();
  await release(bench, '1.1.0');
  await bench.installOnce();
}

/** Starts a command that blocks in its self-test while holding the lock. It succeeds once the case is over. */
async function holdTheLock(bench: Bench): Promise<void> {
  bench.host.overrides = { ...bench.host.overrides, locks: memoryLockFiles() };
  await twice(bench);
  await release(bench, '1.2.0');
  let finish: (outcome: SelfTestOutcome) => void = () => {};
  let standing: () => void = () => {};
  const stands = new Promise<void>((resolve) => (standing = resolve));
  bench.host.selfTest = () =>
    new Promise((resolve) => {
      finish = resolve;
      standing();
    });
  const first = bench.install();
  await Promise.race([stands, first]);
  first.catch(() => {});
  holders.set(bench, async () => {
    bench.host.selfTest = () => passed;
    finish(passed);
    return first;
  });
}
const holders = new WeakMap<Bench, () => Promise<Run>>();

/** The first command was not disturbed, and its generation is intact. */
async function firstIsWhole(bench: Bench): Promise<void> {
  const first = await holders.get(bench)?.();
  if (first?.code !== 0) throw new Error(`the first command: ${first?.stderr}`);
  const verified = await bench.host.json('verify');
  if (verified.json?.generation !== 3) throw new Error(`generation 3 is not in place: ${verified.stderr}`);
}

const second = (label: string, command: (bench: Bench) => Promise<Run>): AttackCase => ({
  label,
  arrange: holdTheLock,
  command,
  expected: 'HS-1502',
  check: firstIsWhole,
});

/** Injects the fault into the next command, at the first operation that matches `where`. */
async function faultAt(bench: Bench, kind: DiskFault['kind'], where: string): Promise<void> {
  const start = bench.host.disk;
  bench.host.disk = start.clone();
  const dry = faultyDisk(bench.host.disk, { kind, at: Infinity });
  bench.host.overrides = { ...bench.host.overrides, fs: dry };
  await bench.installOnce();
  const at = dry.log.findIndex((operation) => operation.startsWith(where));
  if (at < 0) throw new Error(`no operation ${where}`);
  bench.host.disk = start;
  bench.host.overrides = { ...bench.host.overrides, fs: faultyDisk(start, { kind, at }) };
}

/** Kills an upgrade just before its switch, so that generation 3 is written but not active. */
async function staged(bench: Bench): Promise<void> {
  await release(bench, '1.9.0');
  await faultAt(bench, 'kill', `rename ${bench.root}/current`);
  await bench.install();
  // The process is gone; the next one sees the disk as it is.
  const { fs: _, ...rest } = bench.host.overrides;
  bench.host.overrides = rest;
}

const selfTest = (label: string, outcome: SelfTestOutcome, expected: string): AttackCase => {
  let tests = 0;
  return {
    label,
    before: 'installed',
    arrange: async (bench) => {
      await release(bench, '1.1.0');
      tests = 0;
      bench.host.selfTest = () => (tests++, outcome);
    },
    expected,
    leaves: 'current',
    check: async ({ host }) => {
      if (tests !== 1) throw new Error(`tested ${tests} times: it must not go round in circles`);
      host.selfTest = () => passed;
      const verified = await host.json('validate');
      if (verified.json?.generation !== 1) throw new Error(`generation 1 is not valid: ${verified.stderr}`);
    },
  };
};

/** Starts another process that holds the installation lock, and kills it before the case continues. */
async function deadOwner(bench: Bench): Promise<void> {
  bench.useRealDisk();
  await bench.installOnce();
  await release(bench, '1.1.0');
  const script = `import { nodeFileSystem, openStore } from '@hypersync/store';
    // The timer must reference the promise, or it would be garbage collected and release the lock.
    const held = new Set();
    const store = openStore({ root: process.argv[1], fs: nodeFileSystem, clock: Date });
    await store.write('install', async () => { console.log('held'); await new Promise((resolve) => setInterval(() => held.has(resolve), 1000)); });`;
  const child = spawn(process.execPath, ['--input-type=module', '-e', script, bench.root], {
    cwd: fileURLToPath(new URL('../..', import.meta.url)),
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  await once(child.stdout, 'data');
  const refused = await bench.install();
  child.kill('SIGKILL');
  await once(child, 'exit');
  if (refused.json?.error?.code !== 'HS-1502') throw new Error(`the living owner was not respected: ${refused.stderr}`);
}

/** Concurrency and crash attacks. C08 is in `network-rows.ts`. */
export const CRASH_ROWS: readonly AttackRow[] = [
  {
    id: 'C01',
    name: 'a crash at any operation',
    cases: [everywhere('rollback', { kind: 'kill' }, SAMPLED)],
  },
  {
    id: 'C03',
    name: 'a disk that is full, broken, read-only, or out of handles',
    cases: [
      everywhere('upgrade', { kind: 'ENOSPC', lasting: 'for-good' }, SAMPLED),
      everywhere('rollback', { kind: 'EIO', lasting: 'for-good' }, SAMPLED),
      everywhere('rollback', { kind: 'EROFS' }),
      everywhere('rollback', { kind: 'EMFILE' }),
      ...(['ENOSPC', 'EIO', 'EROFS', 'EMFILE'] as const).map((kind) => ({
        label: `${kind} while the tree is written: space is freed, nothing is left`,
        before: 'installed' as const,
        arrange: async (bench: Bench) => {
          await release(bench, '1.1.0');
          await faultAt(bench, kind, `writeFile ${bench.root}/store`);
        },
        expected: kind === 'ENOSPC' || kind === 'EROFS' ? 'HS-1005' : 'HS-1508',
      })),
    ],
  },
  {
    id: 'C04',
    name: 'concurrent commands',
    cases: [
      second('two installers', (bench) => bench.install()),
      second('an installer and a rollback', ({ host }) => host.json('rollback')),
      second('an installer and garbage collection', ({ host }) => host.json('prune', '--keep', '0')),
      {
        label: 'the owner of the lock was killed',
        arrange: deadOwner,
        expected: 'accepted',
        check: ({ current }) => {
          if (current !== 'generations/2') throw new Error(`${current} is in place`);
        },
      },
    ],
  },
  {
    id: 'C05',
    name: 'rollback while a generation is staged',
    cases: [
      {
        label: 'activates the previous generation, and reports the recovery',
        arrange: async (bench) => {
          await twice(bench);
          await staged(bench);
        },
        command: ({ host }) => host.json('rollback'),
        expected: 'accepted',
        check: ({ current }, run) => {
          if (current !== 'generations/1') throw new Error(`${current} is in place`);
          if (!/recovered: /.test(run.stderr)) throw new Error(`no recovery was reported: ${run.stderr}`);
        },
      },
      {
        label: 'the staged generation is not used as a rollback target',
        before: 'installed',
        arrange: staged,
        command: ({ host }) => host.json('rollback'),
        expected: 'HS-1611',
      },
    ],
  },
  {
    id: 'C06',
    name: 'a release that fails its self-test',
    cases: [
      selfTest('reports a failure', failed, 'HS-1608'),
      selfTest('hangs', { ...passed, exitCode: null, timedOut: true }, 'HS-1609'),
      selfTest('crashes', { ...passed, exitCode: null, stdout: '', stderr: 'Segmentation fault' }, 'HS-1608'),
      {
        label: 'rollback does not choose it again',
        before: 'installed',
        arrange: async (bench) => {
          await release(bench, '1.1.0');
          bench.host.selfTest = () => failed;
          await bench.install();
          bench.host.selfTest = () => passed;
          await release(bench, '1.2.0');
          await bench.installOnce();
        },
        command: ({ host }) => host.json('rollback'),
        expected: 'accepted',
        check: ({ current }) => {
          if (current !== 'generations/1') throw new Error(`${current} is in place`);
        },
      },
    ],
  },
  {
    id: 'C07',
    name: 'garbage is collected while a generation is loaded',
    cases: [
      {
        label: 'a generation in use is kept, and is removed once it is released',
        arrange: async (bench) => {
          const locks = memoryLockFiles();
          bench.host.overrides = { ...bench.host.overrides, locks };
          await twice(bench);
          const { root, fs, clock } = bench;
          holders.set(bench, async () => {
            release();
            return bench.host.json('prune', '--keep', '0');
          });
          const release = openStore({ root, fs, clock, locks }).use(1);
        },
        command: ({ host }) => host.json('prune', '--keep', '0'),
        expected: 'accepted',
        check: async (bench) => {
          const used = await bench.host.json('verify', '--generation', '1');
          if (used.code !== 0) throw new Error(`generation 1 was taken away: ${used.stderr}`);
          await holders.get(bench)?.();
          const gone = await bench.host.json('verify', '--generation', '1');
          if (gone.code === 0) throw new Error('generation 1 is still there');
        },
      },
    ],
  },
];
