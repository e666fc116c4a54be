import { existsSync } from 'node:fs';
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { codes, HyperSyncError } from '@hypersync/base';
import { nodeAuditPaths, recoverNode } from '@hypersync/host';
import { bootstrapMembersOf, hasEpochs, withStoredPeerNames } from '@hypersync/server/configuration';
import { offerOf, type ConfigurationFlags } from '../../configuration.ts';
import { usageError, type Context } from '../../context.ts';
import { withInstallation } from '../../installation.ts';
import { plain, quotedList } from '../../report.ts';
import { locateData } from './locate.ts';
import { actAsOwnerOf } from './owner.ts';

export interface RecoverFlags extends ConfigurationFlags {
  readonly forceNewCluster?: boolean;
  readonly members?: string;
  readonly to?: string;
  readonly allowWeaker?: boolean;
}

const KEYS_ADVICE =
  'This member keeps its data keys of personal data, but may have missed the latest keys and erasures. Once all members run, check hypersync personal-data status, restore the newest key backup, and repeat recent erasures.';

const QUORUM_ADVICE =
  'The cluster serves once a quorum of them runs. To leave out hosts that are gone, run this command again with --members.';

const leftOutAdvice = (ids: readonly string[]): string =>
  `It leaves out these members of the last epoch: ${quotedList(ids)}. They return only through hypersync members add.`;

const STRAYS_ADVICE =
  'Keep them stopped until this node runs. If they are a quorum and cannot reach it, they acknowledge writes that are lost.';

const RESTORE_ADVICE =
  'The backups that you saved from the members can have further writes. "A plugin that crashes" in the manual says which to restore before clients connect.';

const REMOVED_WARNING =
  'Warning: the audit log of this node says that it was removed from the cluster. It lacks every later write and erasure, so it would serve subjects of personal data that have been erased since. Prefer a node that was a member until the end, or a backup. Otherwise restore the newest key backup and repeat the later erasures before clients connect.';

/**
 * Recovers from the permanent loss of a majority by making this member's local state the initial state of a later
 * epoch.
 */
export async function recover(context: Context, flags: RecoverFlags): Promise<number> {
  if (flags.forceNewCluster !== true)
    throw usageError(
      'Recovery is only for a cluster that has permanently lost its majority. Confirm this with --force-new-cluster.',
      'If the other members may return, wait for them. Recovery discards any decisions that only they have.',
    );
  return withInstallation(context, undefined, async (host) => {
    const { configuration, dataDir, service } = locateData(context, flags, offerOf(host, context));
    const self = configuration.nodeId;
    if (!hasEpochs(dataDir))
      throw new HyperSyncError(codes.invalidEpoch, `${dataDir} contains no epoch to recover.`, {
        hint: 'If the node runs with --data-dir, and not as the service hypersync@NAME, pass the same --data-dir here.',
      });
    // Read the signing key before dropping privileges, because it may be readable only by root.
    const bootstrap = bootstrapMembersOf(withStoredPeerNames(configuration, dataDir));
    using acting = new DisposableStack();
    acting.defer(actAsOwnerOf(dataDir));
    if (await wasRemoved(dataDir)) context.report.note(REMOVED_WARNING);
    context.report.note('Reading the state of this member. Its data directory is not changed until that succeeds.');
    const members = memberChoice(context, flags);
    const departure = flags.to === undefined ? undefined : { to: flags.to, allowWeaker: flags.allowWeaker === true };
    const { epoch, kept, leftOut, gap } = await recoverNode({ ...bootstrap, host, dataDir, members, departure });
    const ids = epoch.members.map(({ id }) => id);
    const isNamed = configuration.protocol.type !== null && !configuration.derived?.includes('protocol.type');
    const namesMechanism = isNamed && (departure === undefined || configuration.protocol.type === epoch.mechanism);
    const body = {
      schemaVersion: 1,
      kind: 'recovered',
      node: self,
      epoch: epoch.number,
      mechanism: epoch.mechanism,
    } as const;
    context.report.result(
      { ...body, members: ids, leftOut, kept, ...(gap !== null && { gap }) },
      [
        `Epoch ${epoch.number} of ${epoch.mechanism} starts from the state of node "${self}". Its members are ${quotedList(ids)}.`,
        ...(gap === null ? [] : [plain(gap)]),
        ...(leftOut.length > 0 ? [leftOutAdvice(leftOut), STRAYS_ADVICE] : []),
        ...(ids.length > 1 ? [QUORUM_ADVICE] : []),
        `The old data is in ${kept}.`,
        ...(existsSync(configuration.dataKeyDir ?? `${dataDir}/personal-data`) ? [KEYS_ADVICE] : []),
        ...nextSteps({
          others: ids.filter((id) => id !== self),
          leftOut,
          unit: service?.unit ?? null,
          mechanism: namesMechanism ? null : epoch.mechanism,
          // A node that remembers the former mechanism would need its plugin, and apply its fault model.
          wipe: `hypersync wipe --force${departure === undefined ? '' : ' --forget-cluster'}`,
        }),
        ...(departure === undefined ? [] : [RESTORE_ADVICE]),
      ].join('\n'),
    );
    return 0;
  });
}

interface Recovered {
  /** The members that were kept besides this node. */
  readonly others: readonly string[];
  readonly leftOut: readonly string[];
  /** The systemd unit, if the node runs as a service. */
  readonly unit: string | null;
  /** The mechanism that a joining node must be given; null if the configuration names one. */
  readonly mechanism: string | null;
  /** The command that empties another member. */
  readonly wipe: string;
}

/** Says how to start this node, the members that were kept, and those that were left out. */
function nextSteps({ others, leftOut, unit, mechanism, wipe }: Recovered): readonly string[] {
  const flag = mechanism === null ? '' : ` --protocol-type ${mechanism}`;
  const setting = mechanism === null ? '' : ` and protocol.type: ${mechanism}`;
  const stop = 'stop it, copy its data directory, which may have writes that this node lacks';
  const joinEmpty =
    unit === null
      ? `run ${wipe}, and start it with hypersync serve --config node.yaml --join true${flag}`
      : `set join: true${setting} in node.yaml, run ${wipe}, and start its service.`;
  return [
    unit === null ? 'Now start this node.' : `Now run systemctl start ${unit}.`,
    ...(others.length > 0 ? [`For each other member (${quotedList(others)}): ${stop}, ${joinEmpty}`] : []),
    ...(leftOut.length > 0
      ? [
          `To bring back a node that was left out (${quotedList(leftOut)}): ${stop}, ${joinEmpty}`,
          'Then add it with hypersync members add.',
        ]
      : []),
  ];
}

/** Peers from the environment are given to this command, so they are a choice even if they match the file. */
function memberChoice({ environment: { env } }: Context, { members }: RecoverFlags): 'peers' | 'last-epoch' | string[] {
  if (members !== undefined) return members.split(',').map((name) => name.trim());
  return env['CONSENSUS_PEERS'] ? 'peers' : 'last-epoch';
}

/** Returns whether the audit log records the node's removal, and no later epoch. An unreadable log records nothing. */
async function wasRemoved(dataDir: string): Promise<boolean> {
  const { directory } = nodeAuditPaths(dataDir);
  const names = (await readdir(directory).catch(() => [])).filter((name) => name.endsWith('.ndjson'));
  for (const name of names.sort().reverse()) {
    const lines = (await readFile(join(directory, name), 'utf8').catch(() => '')).split('\n');
    for (const line of lines.reverse()) {
      if (line.includes('"event":"node.failed"') && line.includes(`"code":"${codes.nodeNotInCluster}"`)) return true;
      if (/"event":"(epoch\.began|cluster\.recovered)"/.test(line)) return false;
    }
  }
  return false;
}
