import { existsSync } from 'node:fs';
import { codes, HyperSyncError } from '@hypersync/base';
import { asOwnerOf } from '@hypersync/base/foreign-folder';
import { LOST_ISSUER, site, steps } from '@hypersync/base/steps';
import { recoverNode } from '@hypersync/host';
import { bootstrapMembersOf, hasEpochs, withStoredPeerNames } from '@hypersync/server/configuration';
import { offerOf, type ConfigurationFlags } from '../../configuration.ts';
import { usageError, type Context } from '../../context.ts';
import { withInstallation } from '../../installation.ts';
import { withProgramPaths } from '../../program-paths.ts';
import { plain, quotedList } from '../../report.ts';
import { locateData } from './locate.ts';
import { requireOwnerOf } from './owner.ts';

export interface RecoverFlags extends ConfigurationFlags {
  readonly forceNewCluster?: boolean;
  readonly members?: string;
  readonly to?: string;
  readonly allowWeaker?: boolean;
}

const KEYS_ADVICE =
  'This member keeps its data keys of personal data, but may have missed the latest keys and erasures. Once all members run, check hypersync personal-data status, restore the newest key backup, and repeat recent erasures.';

const quorumAdvice = (self: string): string =>
  `The cluster serves once a quorum of them runs. If hosts are gone, recover again with only those that are left: ${steps().recover(self, `--members ${self}`)}.`;

const leftOutAdvice = (ids: readonly string[]): string =>
  `It leaves out these members of the last epoch: ${quotedList(ids)}.${site().kind === 'enrolled' ? ' Their keys will be revoked.' : ''}`;

const STRAYS_ADVICE =
  'Keep them stopped until this node runs. If they are a quorum and cannot reach it, they acknowledge writes that are lost.';

const RESTORE_ADVICE =
  'The backups that you saved from the members can have further writes. "A plugin that crashes" in the manual says which to restore before clients connect.';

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
    const { configuration, dataDir } = locateData(context, flags, offerOf(host, context));
    const self = configuration.nodeId;
    if (!hasEpochs(dataDir))
      throw new HyperSyncError(codes.invalidEpoch, `${dataDir} contains no epoch to recover.`, {
        hint: 'If the node runs with --data-dir, and not as the service hypersync@NAME, pass the same --data-dir here.',
      });
    // Read the signing key before dropping privileges, because it may be readable only by root.
    const bootstrap = bootstrapMembersOf(await asOwnerOf(dataDir, () => withStoredPeerNames(configuration, dataDir)));
    const hasStalePeers = site().kind === 'enrolled';
    using _ = requireOwnerOf(dataDir);
    context.report.note('Reading the state of this member. Its data directory is not changed until that succeeds.');
    const members = memberChoice(context, flags);
    const { allowWeaker = false } = flags;
    const departure = flags.to === undefined ? undefined : { to: flags.to, allowWeaker };
    const { epoch, kept, leftOut, gap } = await recoverNode({
      ...bootstrap,
      host,
      dataDir,
      members,
      departure,
      allowWeaker,
      hasStalePeers,
    });
    const ids = epoch.members.map(({ id }) => id);
    const isNamed = configuration.protocol.type !== null && configuration.protocol.isDefault !== true;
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
      withProgramPaths(
        context.environment,
        [
          `Epoch ${epoch.number} of ${epoch.mechanism} starts from the state of node "${self}". Its members are ${quotedList(ids)}.`,
          ...(gap === null ? [] : [plain(gap)]),
          ...(leftOut.length > 0 ? [leftOutAdvice(leftOut), STRAYS_ADVICE] : []),
          ...(ids.length > 1 ? [quorumAdvice(self)] : []),
          `The old data is in ${kept}.`,
          ...(existsSync(configuration.dataKeyDir ?? `${dataDir}/personal-data`) ? [KEYS_ADVICE] : []),
          ...nextSteps({
            self,
            others: ids.filter((id) => id !== self),
            leftOut,
            mechanism: namesMechanism ? null : epoch.mechanism,
            // A node that remembers the former mechanism would need its plugin, and apply its fault model.
            forgets: departure !== undefined,
          }),
          ...(departure === undefined ? [] : [RESTORE_ADVICE]),
        ].join('\n'),
      ),
    );
    return 0;
  });
}

interface Recovered {
  readonly self: string;
  /** The members that were kept besides this node. */
  readonly others: readonly string[];
  readonly leftOut: readonly string[];
  /** The mechanism that a joining node must be given; null if the configuration names one. */
  readonly mechanism: string | null;
  /** Whether the other members must forget their cluster. */
  readonly forgets: boolean;
}

/** Says how to start this node, the members that were kept, and those that were left out. */
function nextSteps({ self, others, leftOut, mechanism, forgets }: Recovered): readonly string[] {
  const here = site();
  if (here.kind === 'pod') return ['The node starts now, and the rollout adds the other pods.'];
  const { start, rejoin, admit, addMember } = steps();
  const copy = 'copy its data directory, which may have writes that this node lacks';
  const setting = mechanism === null ? '' : `, and set protocol.type: ${mechanism} in its node.yaml`;
  const empty = (ids: readonly string[]): string =>
    `${copy}${setting}. Then ${rejoin({ name: ids.length === 1 ? ids[0]! : 'NAME', forgets })}.`;
  const bringBack =
    here.kind === 'enrolled'
      ? `${copy}, and ${admit}.\nFor a new host in its place, ${addMember}. ${LOST_ISSUER}`
      : `${empty(leftOut)}\nThen ${admit}.`;
  return [
    `Now ${start(here.kind === 'process' ? self : here.node)}.`,
    ...(others.length > 0
      ? [`A member without data rejoins by itself. For each other member (${quotedList(others)}): ${empty(others)}`]
      : []),
    ...(leftOut.length > 0 ? [`To bring back a node that was left out (${quotedList(leftOut)}): ${bringBack}`] : []),
  ];
}

/** Peers from the environment are given to this command, so they are a choice even if they match the file. */
function memberChoice({ environment: { env } }: Context, { members }: RecoverFlags): 'peers' | 'last-epoch' | string[] {
  if (members !== undefined) return members.split(',').map((name) => name.trim());
  return env['CONSENSUS_PEERS'] ? 'peers' : 'last-epoch';
}
