import { createPrivateKey, type KeyObject } from 'node:crypto';
import { codes, HyperSyncError } from '@hypersync/base';
import type { NodeId } from '@hypersync/interface';
import { publicKeyOf, requirePublicKeys } from '../driver/key-ring.ts';
import type { Epoch } from '../epoch/epoch.ts';
import type { NodeDeps } from '../runner/deps.ts';
import type { Host } from '../plugins/host.ts';
import { checkGrowth, checkNodes } from '../plugins/node-limits.ts';
import { systemTime } from '../primitives/time.ts';
import { requireFeatureSupport } from './plugin-support.ts';

/** Another member, as configured on this node. */
export interface PeerOptions {
  readonly id: NodeId;
  /** Its `host:port`. Required unless `discovery` resolves it. */
  readonly address?: string;
  /** Its voting weight, a positive integer. @default 1 */
  readonly weight?: number;
  /** Its Ed25519 public key, as 64 hex digits. Required by mechanisms that sign their messages. */
  readonly publicKey?: string;
}

/** The initial members of a cluster, from the point of view of one of them. */
export interface BootstrapOptions {
  readonly nodeId: NodeId;
  /** This node's voting weight. @default 1 */
  readonly weight?: number;
  /** This node's Ed25519 private key, in PEM. Required by mechanisms that sign their messages. */
  readonly signingKey?: string;
  /**
   * The other members. The member list, mechanism and configuration define the first epoch, so they must match on all
   * members.
   */
  readonly peers: readonly PeerOptions[];
}

/**
 * Returns the check that an epoch satisfies this installation's license and node limits, is supported by its plugin,
 * and has the public keys that it needs.
 */
export function admission(host: Host): NodeDeps['admit'] {
  return (epoch, change) => {
    const { mechanism, members } = epoch;
    const plugin = host.plugin(mechanism);
    requireFeatureSupport(host, epoch);
    if (change !== null && members.length > change.mostMembersSoFar)
      checkGrowth(host.limits, systemTime.wall().at / 1000);
    checkNodes(members.length, plugin.entry, host.limits, change?.needsMinimum === true ? 'work' : 'present');
    const keyless = members.filter(({ publicKey }) => publicKey === '').map(({ id }) => id);
    requirePublicKeys(plugin.descriptor, keyless);
  };
}

/**
 * Parses the signing key, if there is one.
 *
 * @throws HS-1007 if it is not an Ed25519 key.
 */
export function signingKeyOf({ signingKey: pem }: BootstrapOptions): KeyObject | null {
  const signingKey = pem === undefined ? null : createPrivateKey(pem);
  if (signingKey !== null && signingKey.asymmetricKeyType !== 'ed25519')
    throw new HyperSyncError(codes.invalidConfiguration, 'The signing key is not an Ed25519 key.');
  return signingKey;
}

/**
 * Returns the initial member list, which must be identical on all members. It is sorted by ID and omits addresses,
 * because those may differ from node to node.
 */
export function membersOf(options: BootstrapOptions): Epoch['members'] {
  const { nodeId, peers, weight = 1 } = options;
  const signingKey = signingKeyOf(options);
  const self = { id: nodeId, address: '', weight, publicKey: signingKey === null ? '' : publicKeyOf(signingKey) };
  const others = peers
    .filter(({ id }) => id !== nodeId)
    .map((peer) => ({ id: peer.id, address: '', weight: peer.weight ?? 1, publicKey: peer.publicKey ?? '' }));
  return [self, ...others].sort((a, b) => (a.id < b.id ? -1 : 1));
}
