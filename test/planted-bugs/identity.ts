// Plants one bug in the host's rules for blank members, and expects the simulation of wiped members to find it.
import { readFileSync } from 'node:fs';
import { registerHooks } from 'node:module';

const SEEDS = 40;
/** Where the search for a bug begins, if not at 1. This seed finds it today, and the search goes on if it fails. */
const FIRST_SEEDS: Readonly<Record<string, number>> = { 'votes-before-asking': 10 };

/** The file in packages/runtime/host/src, the correct text and its replacement. */
const BUGS: Readonly<Record<string, readonly [string, string, string]>> = {
  'enters-any-epoch': [
    'lifecycle/admission.ts',
    "return acceptsAnyStorageId(node, epoch) ? 'allowed' : 'refused';",
    "return 'allowed';",
  ],
  'ignores-the-storage-id': [
    'lifecycle/admission.ts',
    "return named === storageId ? 'allowed' : 'refused';",
    "return 'allowed';",
  ],
  'votes-before-asking': ['lifecycle/switching.ts', "isUnfounded(node, record) ? 'founding' : 'voting'", "'voting'"],
};

/** Peers that have met the former storage ID would stop the node before it votes, and so hide a gap in the check. */
const IGNORES_OBJECTIONS = [
  'lifecycle/meeting.ts',
  'peerOf(node, id).reportsOurLoss)) withdraw(node);',
  'false)) return;',
] as const;

const name = process.argv[2] ?? '';
const bug = BUGS[name];
if (bug === undefined) throw new Error(`Name one of these bugs: ${Object.keys(BUGS).join(', ')}.`);
for (const [file, correct, wrong] of [bug, IGNORES_OBJECTIONS]) {
  const target = new URL(`../../packages/runtime/host/src/${file}`, import.meta.url);
  const source = readFileSync(target, 'utf8');
  if (!source.includes(correct)) throw new Error(`${file} no longer contains "${correct}".`);
  registerHooks({
    load: (url, context, next) =>
      url === target.href ? { ...next(url, context), source: source.replace(correct, wrong) } : next(url, context),
  });
}

const { liveAtRandom } = await import('../lifecycle/draw.ts');
const { WIPES } = await import('../lifecycle/searches.ts');

/** Only a vote counts. Under some schedules, another check of the host stops the node before it casts one. */
async function findVote(): Promise<string | null> {
  for (let tried = 0; tried < SEEDS; tried++) {
    const seed = 1 + (((FIRST_SEEDS[name] ?? 1) - 1 + tried) % SEEDS);
    const { violation } = await liveAtRandom(seed, { ...WIPES, mechanisms: ['raft'] });
    const failure = `seed ${seed}: ${violation?.message.split('\n')[0]}`;
    if (failure.includes('as its former self')) return failure;
    if (violation !== null) console.error(`Another check failed first: ${failure}`);
  }
  return null;
}

const vote = await findVote();
console.log(vote === null ? 'The bug was not found.' : `The bug was found: ${vote}`);
if (vote === null) process.exitCode = 1;
