import { codes, HyperSyncError, LIMITS } from '@hypersync/base';
import { compare, op, type Client } from '@hypersync/client';
import type { DeploymentStore } from '../../protocol/workload.ts';
import { readElection } from './election-view.ts';
import { keysOf } from './keys.ts';

/** Keeps what an environment should run in the cluster that elects its leader. */
export function clusterDeploymentStore(client: Client, environment: string): DeploymentStore {
  const keys = keysOf(environment);
  const prefix = keys.deployments;

  async function write(operation: ReturnType<typeof op.delete>, fencingToken: number): Promise<void> {
    const [holder] = (await readElection(client, keys)).queue;
    if (holder !== undefined) {
      const isHeld = compare.createRevision(holder.key, '=', fencingToken);
      const { succeeded } = await client.kv.txn().if(isHeld).success(operation).commit();
      if (succeeded) return;
    }
    const message = `The fencing token ${fencingToken} is not that of the leader of environment "${environment}".`;
    throw new HyperSyncError(codes.staleFencingToken, message, { hint: 'Repeat the request at the leader.' });
  }

  async function checkLimits(name: string, record: string): Promise<void> {
    const { deploymentRecordBytes, federationContainers } = LIMITS;
    if (Buffer.byteLength(record) > deploymentRecordBytes)
      throw new HyperSyncError(codes.limitExceeded, `The settings of ${name} exceed ${deploymentRecordBytes} bytes.`);
    const { entries } = await client.kv.list({ prefix }, { keysOnly: true });
    if (entries.filter(({ key }) => key.text() !== prefix + name).length < federationContainers) return;
    const message = `Environment "${environment}" already has ${federationContainers} containers.`;
    throw new HyperSyncError(codes.limitExceeded, message, { hint: 'Remove a container that is no longer needed.' });
  }

  return {
    async list() {
      const { entries } = await client.kv.list({ prefix });
      return new Map(
        entries.map(({ key, value }) => [key.text().slice(prefix.length), Buffer.from(value.bytes).toString()]),
      );
    },
    async put(name, record, fencingToken) {
      await checkLimits(name, record);
      await write(op.put(prefix + name, record), fencingToken);
    },
    delete: (name, fencingToken) => write(op.delete(prefix + name), fencingToken),
  };
}
