import type { ForgeClient } from './forge-client.ts';
import type { AgentIdentity } from './messages.ts';
import type { DeploymentStore } from './workload.ts';

/** Keeps an environment's deployment records at its forge. */
export function forgeDeploymentStore(
  forge: ForgeClient,
  { environment, nodeId }: Pick<AgentIdentity, 'environment' | 'nodeId'>,
): DeploymentStore {
  async function list(): Promise<ReadonlyMap<string, string>> {
    const records = new Map<string, string>();
    let after: string | undefined;
    do {
      const page = await forge.listDeployments({ environment, after });
      for (const { name, record } of page.records) records.set(name, record);
      after = page.next ?? undefined;
    } while (after !== undefined);
    return records;
  }

  async function write(name: string, record: string | null, fencingToken: number): Promise<void> {
    await forge.writeDeployment({ environment, nodeId, fencingToken, name, record });
  }

  return { list, put: write, delete: (name, fencingToken) => write(name, null, fencingToken) };
}
