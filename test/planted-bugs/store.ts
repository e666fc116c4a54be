// Plants one bug after another in the built-in store, each in its own process, and expects the model test to find it.
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { registerHooks } from 'node:module';
import { fileURLToPath } from 'node:url';
import { disableAssertions } from './load-hook.ts';

const SEEDS = 40;

/** What the bug does, the file in packages/runtime/state/src/kv, the correct text and its replacement. */
const BUGS: readonly (readonly [string, string, string, string])[] = [
  ['drops a segment that the history needs', 'keyspace/cleaner.ts', ' && sweptAt < historyStart', ''],
  ['sweeps away a restore', 'keyspace/cleaner.ts', ' || record.space === state.staged?.space.id', ''],
  ['refers to a compacted delete', 'keyspace/keyspace.ts', 'latest.modRevision >= compactRevision', 'true'],
  ['forgets a delete during a merge', 'keyspace/keyspace.ts', 'isMerging ? 0 : compactRevision', 'compactRevision'],
  ['ignores writes during a restore', 'keyspace/keyspace.ts', 'count(staged.overlap, 1, key, written);', ''],
  ['revokes keys that have left a lease', 'keyspace/queries.ts', 'version?.lease === lease', 'version'],
  ['keeps votes after a renewal', 'leases/leases.ts', 'lease.votes = [];', ''],
  ['compacts past a hold', 'leases/leases.ts', 'this.#holding.add(lease)', 'void 0'],
  ['exceeds the quota', 'commands/transaction.ts', 'this.#growth > quotaBytes', 'this.#growth > 2 * quotaBytes'],
  ['shows half a command', 'keyspace/isolated-keyspace.ts', 'state.revision = committed;', ''],
  ['reclaims a value that the history needs', 'keyspace/reclaimer.ts', 'keepsAll ? referenced : required', '[]'],
  ['forgets a relocated value early', 'log/relocations.ts', 'neededUntil < revision', 'neededUntil < revision + 2'],
  ['loses a watch at a checkpoint', 'store.ts', 'this.watchers.detach(this.#state.keyspace.state.revision);', ''],
];

/** Returns how the model test failed, or null if it passed. */
async function search([, file, correct, wrong]: (typeof BUGS)[number]): Promise<string | null> {
  const target = new URL(`../../packages/runtime/state/src/kv/${file}`, import.meta.url);
  const source = readFileSync(target, 'utf8');
  if (!source.includes(correct)) throw new Error(`${file} no longer contains "${correct}".`);
  registerHooks({
    load: (url, context, next) =>
      url === target.href ? { ...next(url, context), source: source.replace(correct, wrong) } : next(url, context),
  });
  disableAssertions();
  const { Trial } = await import('../../packages/runtime/state/test/trial.ts');
  try {
    for (let seed = 1; seed <= SEEDS; seed++) await new Trial(seed, 2 + (Math.floor(seed / 2) % 2)).run(600);
    return null;
  } catch (thrown) {
    return (thrown as Error).message.split(':')[0]!;
  }
}

const chosen = BUGS[Number(process.argv[2])];
if (chosen === undefined) {
  for (const i of BUGS.keys())
    if (spawnSync(process.execPath, [fileURLToPath(import.meta.url), `${i}`], { stdio: 'inherit' }).status !== 0)
      process.exitCode = 1;
} else {
  const found = await search(chosen);
  console.log(`The store ${chosen[0]}: ${found === null ? 'not found' : `found at ${found}`}.`);
  if (found === null) process.exitCode = 1;
}
