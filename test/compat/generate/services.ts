/** @file Writes a release's forge database and agent registry. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type * as Agents from '../../../packages/services/agents/src/index.ts';
import { AGENTS } from '../content.ts';
import { electionReport, importLibrary, withForge, withNats } from '../harness/services.ts';

export async function writeServices(root: string, directory: string): Promise<void> {
  const recorded = await withForge(root, join(directory, 'forge'), async (forge) => {
    await forge.report(electionReport('first', 1));
    await forge.report(electionReport('second', 2));
    return { leader: await forge.leader(), history: await forge.history(), keys: await forge.keys() };
  });
  writeFileSync(join(directory, 'forge.json'), JSON.stringify(recorded));

  const { openGateway } = await importLibrary<typeof Agents>(root, 'agents');
  await withNats(join(directory, 'nats'), async (url) => {
    const gateway = await openGateway({ nats: { servers: [url] } });
    for (const agent of AGENTS) await gateway.register(agent, () => 'released');
    await gateway.close();
  });
}
