// `npm run quickstart` demonstrates the whole workflow, from publishing to rollback, with real processes and only this
// checkout. With `-- --keep`, the registry keeps running afterwards.
import { join } from 'node:path';
import { freePort } from '../packages/runtime/network/src/primitives/free-port.ts';
import { flipOneBit, json, makeChain, expectExit, StepFailed, type Chain } from './quickstart/chain.ts';
import { resetWorkDir, keepRegistry, WORK_DIR, stopKeptRegistry } from './quickstart/work-dir.ts';
import { realCluster } from './quickstart/processes.ts';
import { CHECKOUT, quoted, release, startServer, stopAll } from './quickstart/programs.ts';
import { createProgress, type Progress } from './quickstart/progress.ts';

const ROOT = join(WORK_DIR, 'host');
const CORE_ROOT = join(WORK_DIR, 'core-host');
const IMPERIUM_ROOT = join(WORK_DIR, 'imperium-host');
/** The first tutorial installs from this file, so that it needs no running registry. */
const CORE_BUNDLE = join(WORK_DIR, 'core.bundle');

interface Shown {
  readonly id: string;
  readonly nodes: number;
  readonly class: string;
  readonly values: readonly string[];
}

/** One mechanism of each class, with the values to propose. Tolerating one Byzantine node takes at least four nodes. */
const SHOWN: readonly Shown[] = [
  { id: 'raft', nodes: 3, class: 'total order, crash faults', values: ['open the valve', 'close the valve'] },
  { id: 'simple-bft', nodes: 4, class: 'total order, Byzantine faults', values: ['pay 10 to Ada'] },
  { id: 'quorum', nodes: 3, class: 'register', values: ['42'] },
  { id: 'vector-clock', nodes: 3, class: 'causal', values: ['hello', 'hello yourself'] },
  { id: 'gossip', nodes: 3, class: 'convergent', values: ['the light is green'] },
];

/** Approximate agreement, which only the highest tiers include. Each of four nodes proposes a different point. */
const SHOWN_OF_IMPERIUM: readonly Shown[] = [
  {
    id: 'geometric-consensus',
    nodes: 4,
    class: 'approximate, Byzantine faults',
    values: ['[0, 0]', '[1, 0]', '[0, 1]', '[1, 1]'],
  },
];

async function make(progress: Progress, chain: Chain, address: string): Promise<void> {
  await progress.step(
    'create a vendor: encrypted keys for every role and a TUF root with a 2-of-3 threshold',
    async (note) => {
      await chain.publish('init', '--vendor', 'Quickstart (development keys)', '--registry', address);
      note('these are development keys; do not use them in production');
    },
  );
  await progress.step('build fourteen plugins and the runtime, reproducibly', async (note) => {
    const built = (await chain.publish('build')).trim().split('\n');
    note(`${built.length} self-contained packages, each with an SBOM`);
  });
  await progress.step('sign and publish seven tiers', async (note) => {
    for (const line of (await chain.publish('publish')).trim().split('\n').slice(0, 20)) note(line);
  });
  await progress.step('build the installer, with the trust root and registry address built in', async () => {
    await chain.publish('installer', '--out', WORK_DIR);
  });
  await progress.step('issue a PRO license', async () => {
    await chain.publish('license', 'issue', '--customer', 'Quickstart', '--tier', 'PRO', '--out', chain.license);
  });
}

async function install(progress: Progress, chain: Chain): Promise<void> {
  await progress.step('hyper-install --tier PRO on a new host', async (note) => {
    const done = json(
      expectExit('hyper-install --tier PRO', await chain.install(ROOT, '--tier', 'PRO', '--license', chain.license), 0),
    );
    note(
      `generation ${done.generation}: ${done.changes.length - 1} plugins and the runtime, verified, activated and self-tested`,
    );
  });
  await progress.step('verify the files and signatures of the installation', async (note) => {
    const verified = json(expectExit('hyper-install verify', await chain.install(ROOT, 'verify'), 0));
    const [first] = verified.plugins;
    note(`signed by key ${first.evidence.keys.join(', ')}, tier manifest version ${verified.manifest.roleVersion}`);
  });
  await progress.step('pack the free tier CORE as an offline bundle, which the first tutorial installs', async () => {
    expectExit('hyper-install bundle', await chain.install(ROOT, 'bundle', '--tier', 'CORE', '--out', CORE_BUNDLE), 0);
  });
}

async function agree(progress: Progress, chain: Chain, root: string, mechanisms: readonly Shown[]): Promise<void> {
  for (const shown of mechanisms) {
    await progress.step(`${shown.nodes} nodes agree with ${shown.id} (${shown.class})`, async (note) => {
      const proposals = shown.values.flatMap((value) => ['--propose', value]);
      const run = await chain.runtime(
        root,
        'run',
        '--mechanism',
        shown.id,
        '--nodes',
        String(shown.nodes),
        ...proposals,
      );
      const result = json(expectExit(`run --mechanism ${shown.id}`, run, 0));
      const decided = Map.groupBy(result.decisions as { node: string; value: string }[], (decision) => decision.node);
      for (const [node, values] of [...decided].sort(([a], [b]) => (a < b ? -1 : 1))) {
        note(`${node} decided ${values.map(({ value }) => JSON.stringify(value)).join(', ')}`);
      }
    });
  }
}

async function imperium(progress: Progress, chain: Chain): Promise<void> {
  await progress.step('hyper-install --tier "QM Imperium" on another host', async (note) => {
    const license = join(WORK_DIR, 'imperium.jwt');
    await chain.publish('license', 'issue', '--customer', 'Quickstart', '--tier', 'QM Imperium', '--out', license);
    const installed = await chain.install(IMPERIUM_ROOT, '--tier', 'QM Imperium', '--license', license);
    const done = json(expectExit('hyper-install --tier "QM Imperium"', installed, 0));
    note(`generation ${done.generation}: ${done.changes.length - 1} plugins and the runtime; all self-tests passed`);
  });
  await agree(progress, chain, IMPERIUM_ROOT, SHOWN_OF_IMPERIUM);
}

async function upgradeAndBack(progress: Progress, chain: Chain): Promise<void> {
  await progress.step('hyper-install upgrade on the other host, which runs no node', async (note) => {
    const done = json(expectExit('hyper-install upgrade', await chain.install(IMPERIUM_ROOT, 'upgrade'), 0));
    const changed = done.changes.filter((change: { action: string }) => change.action !== 'keep');
    note(
      `generation ${done.generation}: ${changed.map((change: { id: string; from: string; to: string }) => `${change.id} ${change.from} -> ${change.to}`).join(', ')}`,
    );
  });
  await progress.step("roll back the cluster's host", async (note) => {
    const back = json(expectExit('hyper-install rollback', await chain.install(ROOT, 'rollback'), 0));
    note(`generation ${back.generation} is active again and passed its self-test`);
  });
}

async function refuse(progress: Progress, chain: Chain): Promise<void> {
  await progress.step('reject a plugin with one bit flipped on disk', async (note) => {
    const { undo } = flipOneBit(ROOT, 'paxos');
    const verify = expectExit('hyper-install verify', await chain.install(ROOT, 'verify'), 80);
    note(`hyper-install verify: exit 80, ${json(verify).error.code}: ${json(verify).error.message}`);
    expectExit(
      'the runtime',
      await chain.runtime(ROOT, 'run', '--mechanism', 'paxos', '--nodes', '3', '--propose', 'x'),
      80,
    );
    note('the runtime refuses to load the generation: exit 80');
    undo();
    expectExit('hyper-install verify', await chain.install(ROOT, 'verify'), 0);
  });
  await progress.step('reject a PRO installation without a license', async (note) => {
    expectExit('hyper-install --tier CORE', await chain.install(CORE_ROOT, '--tier', 'CORE'), 0);
    note('CORE installs five plugins without a license');
    const refused = expectExit('hyper-install --tier PRO', await chain.install(CORE_ROOT, '--tier', 'PRO'), 77);
    note(`--tier PRO: exit 77, ${json(refused).error.code}: ${json(refused).error.message}`);
  });
}

function ending(progress: Progress, address: string, keep: boolean): void {
  const program = (name: string): string => quoted(join(ROOT, 'bin', name));
  progress.say('');
  progress.say('Done. Signed plugins and a runtime were built, published, installed, run, upgraded and rolled back.');
  progress.say('A tampered plugin and an unlicensed installation were rejected.');
  progress.say(`\nTo start a cluster of your own, run: ${program('hypersync')} demo`);
  progress.say('The tutorials continue from here: packages/docs/tutorials/first-cluster.md');
  if (!keep) return;
  progress.say(`\nThe registry is still running at ${address}. Try:`);
  progress.say(`  ${program('hyper-install')} releases`);
  progress.say('To stop it, run: npm run quickstart -- --stop');
}

async function main(keep: boolean): Promise<number> {
  const progress = createProgress(process.stdout, 25);
  progress.say(`The quick start acts as a vendor and as its customers, in ${WORK_DIR}. It takes a minute or two.\n`);
  resetWorkDir();
  // The same programs start many times, and would otherwise be compiled for each start.
  process.env['NODE_COMPILE_CACHE'] ??= join(CHECKOUT, 'node_modules/.cache/hypersync-compiled');
  const address = `http://127.0.0.1:${await freePort()}`;
  const chain = makeChain();
  try {
    await make(progress, chain, address);
    const server = await progress.step(`start the registry at ${address}`, async () =>
      startServer(
        join(CHECKOUT, 'registry/src/main.ts'),
        ['serve', '--tree', chain.tree, '--port', new URL(address).port],
        /^Serving /,
      ),
    );
    await install(progress, chain);
    await agree(progress, chain, ROOT, SHOWN);
    await imperium(progress, chain);
    await realCluster(progress, chain, ROOT);
    await upgradeAndBack(progress, chain);
    await refuse(progress, chain);
    if (keep && server.pid !== undefined) {
      keepRegistry(server.pid);
      release(server);
    }
    ending(progress, address, keep);
    return 0;
  } catch (error) {
    progress.say(`\n${error instanceof StepFailed ? error.message : ((error as Error).stack ?? String(error))}`);
    progress.say(`The files of this run are in ${WORK_DIR}. Running the command again deletes them and starts over.`);
    return 1;
  } finally {
    stopAll();
  }
}

const args = process.argv.slice(2);
const unknown = args.filter((arg) => !['--keep', '--stop', '--help'].includes(arg));
if (unknown.length > 0 || args.includes('--help')) {
  process.stderr.write(
    'npm run quickstart [-- --keep | --stop]\n  --keep  keep the registry running afterwards\n  --stop  stop the registry that --keep left running\n',
  );
  process.exit(unknown.length > 0 ? 64 : 0);
}
if (args.includes('--stop')) {
  process.stdout.write(stopKeptRegistry() ? 'Stopped the registry.\n' : 'No registry was running.\n');
  process.exit(0);
}
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
  process.once(signal, () => {
    stopAll();
    process.exit(130);
  });
}
process.exit(await main(args.includes('--keep')));
