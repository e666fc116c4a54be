import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';
import { hashOf } from '../sim/campaign.ts';
import { seedLedgers } from '../sim/ledger.ts';
import { simulatedMechanisms } from '../sim/simulations.ts';
import { IS_LONG } from '../strict.ts';
import { stockTools } from './tools.ts';

const SIM = fileURLToPath(new URL('../sim/main.ts', import.meta.url));
const MECHANISMS = 14;
/** Results can differ through floating-point arithmetic, signatures, or the order of sorting and iteration. */
const SAMPLE = ['crdt', 'geometric-consensus', 'riemannian-barycenter', 'simple-bft'];

const run = promisify(execFile);

it('the mechanisms give bit-identical results on Node.js 26', async () => {
  const { node26 } = stockTools();
  expect((await run(node26, ['--version'])).stdout).toMatch(/^v26\./);
  const mechanisms = IS_LONG ? simulatedMechanisms() : SAMPLE;
  const selection = mechanisms.flatMap((id) => ['--mechanism', id]);
  // The recorded results come from the project's own Node.js version, and sim/slice.sim.ts checks it against them.
  const here = mechanisms.map((id) => `${id} 1..1 ${hashOf({ hashes: [seedLedgers.read(id)!.first] })}`);
  const { stdout } = await run(node26, [SIM, ...selection, '--hash-only', '--seeds', '1', '--jobs', '1']);
  expect(simulatedMechanisms()).toHaveLength(MECHANISMS);
  expect(stdout.trim().split('\n')).toEqual(here);
});
