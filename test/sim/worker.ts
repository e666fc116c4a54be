// Simulates each range of seeds that the parent sends and replies with the totals. Exits when the parent disconnects.
import { runCampaign } from '@hypersync/testkit/consensus';
import type { Range } from './campaign.ts';
import { simulationOfMechanism } from './simulations.ts';

async function answer({ mechanism, from, seeds }: Range): Promise<void> {
  process.send!(runCampaign(await simulationOfMechanism(mechanism), from, seeds));
}

process.on('message', (range: Range) => void answer(range));
