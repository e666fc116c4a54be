// Plants one bug in the product, and expects the lifecycle simulator to report the promise that it breaks.
import { readFileSync } from 'node:fs';
import { plantOnLoad } from './load-hook.ts';
import { LIFE_BUGS } from './life-bugs.ts';

const LIFE = new URL('../lifecycle/lives/traitor-tells-every-lie.life', import.meta.url);
const SEEDS = 200;

const bug = LIFE_BUGS.find(({ id }) => id === process.argv[2]);
if (bug === undefined) throw new Error(`Name one of these bugs: ${LIFE_BUGS.map(({ id }) => id).join(', ')}.`);
plantOnLoad(bug);

const { liveAtRandom } = await import('../lifecycle/draw.ts');
const { replay } = await import('../lifecycle/life.ts');
const { parseScript } = await import('../lifecycle/script.ts');

const lives = bug.isRandom
  ? Array.from({ length: SEEDS }, (_, i) => () => liveAtRandom(i + 1))
  : [() => replay(parseScript(readFileSync(LIFE, 'utf8'), LIFE.pathname))];
for (const live of lives) {
  const { violation, script } = await live();
  if (violation === null) continue;
  console.log(`seed ${script.setup.seed} breaks ${violation.promise}: ${violation.message}`);
  process.exit(violation.promise === bug.breaks ? 0 : 1);
}
throw new Error(`No life has caught the bug ${bug.id}.`);
