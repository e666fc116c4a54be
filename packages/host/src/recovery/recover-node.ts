import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { codes, HyperSyncError, type Random } from '@hypersync/base';
import { openAuditLog } from '../audit/audit-log.ts';
import { keepEpochs, lockDataFolder, moveKeptEpochs } from '../datadir/durable-storage.ts';
import type { Epoch } from '../epoch/epoch.ts';
import { admission, membersOf, type Founders } from '../node/bootstrap.ts';
import type { Host } from '../plugins/host.ts';
import { KeyValue } from '../state/key-value.ts';
import type { StateMachine } from '../state/state-machine.ts';
import { refound, salvage } from './salvage.ts';

/** The member that is left; `peers` are the other members from now on. */
export interface RecoverOptions extends Founders {
  readonly host: Host;
  readonly dataDir: string;
  readonly random?: Random;
}

/**
 * The one way out when a majority is gone for good: what this member has, as `machine` makes it, begins a later epoch. Nobody else gets
 * the data folder meanwhile; its audit log is told before and after. Returns the epoch, and where those before it are kept. Throws HS-2026 while another
 * has the folder, HS-2013, HS-2014, HS-2016 and HS-2056 for members that may not found a cluster, and as `salvage`; then the epochs are as they were.
 */
export async function recoverNode(
  options: RecoverOptions,
  machine: StateMachine = new KeyValue(),
): Promise<{ readonly epoch: Epoch; readonly kept: string }> {
  const { host, dataDir, nodeId: self, peers, random } = options;
  // The lock would make the folder, also one whose name is misspelt.
  if (!existsSync(join(dataDir, 'epochs')))
    throw new HyperSyncError(codes.invalidEpoch, `${dataDir} holds no epoch to recover.`);
  await using opened = new AsyncDisposableStack();
  opened.defer(await lockDataFolder(dataDir));
  const remains = await salvage(host, dataDir, self, machine);
  // Old members that follow have the new ones in no configuration of theirs.
  const addresses = new Map(peers.map(({ id, address }) => [id, address]));
  const members = membersOf(options).map((member) => ({ ...member, address: addresses.get(member.id) ?? '' }));
  const founding = { ...remains.epoch, members };
  admission(host)(founding, members.length);
  const audit = await openAuditLog({ directory: join(dataDir, 'audit'), node: self });
  opened.defer(() => audit.close());
  const facts = { from: remains.epoch.number, mechanism: founding.mechanism, members: members.map(({ id }) => id) };
  await audit.record({ by: 'local', event: 'cluster.recovering', facts });
  const kept = await keepEpochs(dataDir);
  const epoch = await refound(remains, { dataDir, founding, self }, random);
  await moveKeptEpochs(dataDir, epoch.number);
  await audit.record({ by: 'local', event: 'cluster.recovered', facts: { ...facts, epoch: epoch.number, kept } });
  return { epoch, kept };
}
