import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';
import { hashOf } from '../sim/campaign.ts';
import { seedLedgers } from '../sim/ledger.ts';
import { simulatedMechanisms } from '../sim/simulations.ts';
import { stockTools } from './tools.ts';

const SIM = fileURLToPath(new URL('../sim/main.ts', import.meta.url));
const MECHANISMS = 14;

const run = promisify(execFile);

it('every mechanism gives bit-identical results on Node.js 26', async () => {
  const { node26 } = stockTools();
  expect((await run(node26, ['--version'])).stdout).toMatch(/^v26\./);
  // The recorded results come from the project's own Node.js version, and sim/slice.sim.ts checks it against them.
  const here = simulatedMechanisms().map((id) => `${id} 1..1 ${hashOf({ hashes: [seedLedgers.read(id)!.first] })}`);
  const { stdout } = await run(node26, [SIM, '--hash-only', '--seeds', '1', '--jobs', '1']);
  expect(here).toHaveLength(MECHANISMS);
  expect(stdout.trim().split('\n')).toEqual(here);
});
