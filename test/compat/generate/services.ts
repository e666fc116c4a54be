/** @file Writes a release's forge database, container records and agent registry. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type * as Agents from '../../../packages/services/agents/src/index.ts';
import type * as Federation from '../../../packages/services/federation/src/index.ts';
import { startStandInEngine } from '../../../packages/services/federation/test/stand-in-engine.ts';
import { AGENTS, CONTAINER, ENVIRONMENT } from '../content.ts';
import { electionReport, importLibrary, withForge, withLeader, withNats } from '../harness/services.ts';
import { isSince030, type Release } from '../releases.ts';

export async function writeServices(release: Release, root: string, directory: string): Promise<void> {
  const recorded = await withForge(root, join(directory, 'forge'), async (forge) => {
    await forge.report(electionReport('first', 1));
    await forge.report(electionReport('second', 2));
    return { leader: await forge.leader(), history: await forge.history(), keys: await forge.keys() };
  });
  writeFileSync(join(directory, 'forge.json'), JSON.stringify(recorded));
  if (isSince030(release)) await writeContainers(root, directory);

  const { openGateway } = await importLibrary<typeof Agents>(root, 'agents');
  await withNats(join(directory, 'nats'), async (url) => {
    const gateway = await openGateway({ nats: { servers: [url] } });
    for (const agent of AGENTS) await gateway.register(agent, () => 'released');
    await gateway.close();
  });
}

/** Deploys a container and drains it. Keeps the forge's record of it, and the containers and volumes of the engine. */
async function writeContainers(root: string, directory: string): Promise<void> {
  const federation = await importLibrary<typeof Federation>(root, 'federation');
  const engine = await startStandInEngine();
  try {
    await withForge(root, join(directory, 'forge-with-containers'), async (forge) => {
      const nodeId = 'first';
      await forge.report(electionReport(nodeId, 1));
      const deployments = federation.forgeDeploymentStore(forge, { environment: ENVIRONMENT, nodeId });
      await withLeader(federation, { nodeId, term: 1, engine, deployments }, (handover) => handover.deploy(CONTAINER));
    });
    const state = { containers: [...engine.containers], volumes: [...engine.volumes] };
    writeFileSync(join(directory, 'engine.json'), JSON.stringify(state));
  } finally {
    await engine.close();
  }
}
