/** @file Connects a running node to the upgrade protocol, whose reports also carry the members' licenses. */
import { join } from 'node:path';
import { LIMITS, sha256Hex, type HyperSyncError } from '@hypersync/base';
import { shape } from '@hypersync/base/updater';
import type { NodeId } from '@hypersync/interface';
import { writeDurably } from '@hypersync/storage';
import { readExpendable } from '../datadir/guarded-file.ts';
import { canAuthorize, faultModelOf } from '../epoch/fault-model.ts';
import { featureVersionOf } from '../epoch/old-rules.ts';
import { quorumOf } from '../epoch/quorum.ts';
import type { Health } from '../health/health.ts';
import { ClusterLicense, isLicenseRecord } from '../license/cluster-license.ts';
import { LicenseExchange } from '../license/exchange.ts';
import type { Host } from '../plugins/host.ts';
import { isPart, type Part } from '../upgrade/part.ts';
import type { ClusterView } from '../upgrade/turn.ts';
import type { UpdaterLink } from '../upgrade/updater-link.ts';
import { ClusterUpgrades } from '../upgrade/upgrades.ts';
import type { Node } from './node.ts';

export interface UpgradeOptions {
  readonly host: Pick<Host, 'generation' | 'manifest' | 'license'>;
  /** The result of `openClusterLicense`. */
  readonly license: ClusterLicense | null;
  readonly dataDir: string;
  readonly link: UpdaterLink;
  readonly onError: (error: HyperSyncError) => void;
}

/**
 * Puts the license that a data directory holds in force. Call it before the node starts, because the installation may
 * have an older one with a lower node limit. Returns null if the host does not follow its license.
 */
export async function openClusterLicense(
  { license: host }: Pick<Host, 'license'>,
  dataDir: string,
): Promise<ClusterLicense | null> {
  if (host === undefined) return null;
  const path = join(dataDir, 'license');
  // A damaged record counts as missing, because the peers have the same license.
  const stored = await readExpendable(path, LIMITS.upgradeMessageBytes);
  const license = new ClusterLicense(
    { host, save: (record) => writeDurably(path, shape.encode(record)), wall: () => Date.now() },
    stored.kind === 'intact' ? shape.decode(stored.content, isLicenseRecord) : null,
  );
  await license.followHost();
  return license;
}

/** Makes a node take part in upgrades, and sets its `upgrades`. Dispose of the result before the node stops. */
export async function startUpgrades(node: Node, options: UpgradeOptions): Promise<AsyncDisposable> {
  const { host, license, dataDir, link, onError } = options;
  const cluster = (): ClusterView | null => viewOf(node);
  const wall = (): number => Date.now();
  const licenses =
    license === null || host.license === undefined
      ? null
      : new LicenseExchange({ self: node.id, host: host.license, license, cluster, updater: () => link.updater, wall });
  const path = join(dataDir, 'upgrade');
  // A damaged record counts as missing, because the peers and the updater can restore everything in it.
  const stored = await readExpendable(path, LIMITS.upgradeMessageBytes);
  const upgrades = new ClusterUpgrades(
    {
      self: node.id,
      generation: host.generation,
      release: host.manifest.release,
      tier: host.manifest.tier,
      ...(licenses && { licenses }),
      link,
      calls: node.peerCalls,
      cluster,
      mechanism: () => node.epoch.mechanism,
      save: (part) => writeDurably(path, shape.encode(part)),
      handOver: () => handOver(node),
      onChange: (before, after) => emitChange(node, before, after),
      onError,
      monotonic: () => performance.now(),
      wall,
    },
    stored.kind === 'intact' ? shape.decode(stored.content, isPart) : null,
  );
  node.upgrades = upgrades;
  node.licenses = licenses;
  return upgrades;
}

/**
 * Returns the cluster as the upgrade protocol sees it. The view is taken several times a second, so its costly fields
 * are computed only when they are read. Returns null unless the node is a running member.
 */
function viewOf(node: Node): ClusterView | null {
  if (!node.isMember || node.ended !== null) return null;
  const { epoch, descriptor, fault, leader } = node;
  const members = epoch.members.map(({ id }) => id);
  const { phase, isRenewing: isEpochChanging } = node.migration;
  const model = faultModelOf(descriptor, epoch);
  const trustsEach = members.every((id) => canAuthorize(model, [id]));
  let health: Health | undefined;
  return {
    get fingerprint() {
      return sha256Hex(shape.encode([epoch.mechanism, featureVersionOf(epoch), members.toSorted()]));
    },
    members,
    get up() {
      return (health ??= node.health).members.filter(({ state }) => state === 'up').map(({ id }) => id);
    },
    connected: node.peers.filter(({ id, connected }) => connected && members.includes(id)).map(({ id }) => id),
    leader,
    get isReady() {
      return (health ??= node.health).ready;
    },
    fault: fault && `${fault.code}: ${fault.message}`,
    isMigrating: phase === 'preparing' || (phase === 'sealing' && !isEpochChanging),
    isEpochChanging,
    clusterId: node.clusterId ?? undefined,
    ...(!trustsEach && { canAuthorize: (ids: readonly NodeId[]) => canAuthorize(model, ids) }),
    isQuorum: (ids) =>
      ids.length > 0 && quorumOf(descriptor, epoch, node.member.driver.lastStatus?.detail).isMetBy(ids),
  };
}

function handOver({ member: { driver, descriptor }, epoch }: Node): boolean {
  const { transfer, resign } = descriptor.capabilities;
  const isPossible = epoch.members.length > 1 && driver.ended === null && (transfer === true || resign === true);
  if (isPossible) void driver.transfer(null);
  return isPossible;
}

function emitChange(node: Node, before: Part | null, { upgrade, step, stop, end }: Part): void {
  const { id, release, by } = upgrade;
  const last = before?.upgrade.id === id ? before : null;
  const emit = (change: 'started' | 'step' | 'stopping' | 'ended', detail: string): void =>
    node.emit({ type: 'upgrade', node: node.id, id, release, change, detail });
  // A new member also learns of the last upgrade, in which it had no part.
  if (last === null && end !== null) return;
  if (last === null) emit('started', by);
  else if (last.step !== step) emit('step', step);
  if (stop !== null && stop !== last?.stop) emit('stopping', stop);
  if (end !== null && end.outcome !== last?.end?.outcome) emit('ended', end.outcome);
}
