import { createPrivateKey, type KeyObject } from 'node:crypto';
import { codes, HyperSyncError } from '@hypersync/base';
import type { NodeId } from '@hypersync/interface';
import { demandKeys, publicKeyOf } from '../driver/key-ring.ts';
import type { Epoch } from '../epoch/epoch.ts';
import type { NodeParts } from '../lifecycle/deps.ts';
import type { Host } from '../plugins/host.ts';
import { checkGrowth, checkNodes } from '../plugins/node-limits.ts';
import { systemTime } from '../primitives/time.ts';

/** A member as this node's configuration has it. */
export interface PeerOptions {
  readonly id: NodeId;
  /** `host:port`; needed unless `discovery` finds it. */
  readonly address?: string;
  /** Positive integer; default 1. */
  readonly weight?: number;
  /** Ed25519, 64 hex digits: needed by mechanisms that sign. */
  readonly publicKey?: string;
}

/** Who begins a cluster, as one of them is told. */
export interface Founders {
  readonly nodeId: NodeId;
  /** Own weight; default 1. */
  readonly weight?: number;
  /** PEM, Ed25519: what this node signs with, where the mechanism signs. */
  readonly signingKey?: string;
  /** The other members. With the mechanism and its configuration they found the cluster, so they must agree on every member. */
  readonly peers: readonly PeerOptions[];
}

/** What this installation demands of an epoch. */
export function admission(host: Host): NodeParts['admit'] {
  return ({ mechanism, members }, from) => {
    const plugin = host.plugin(mechanism);
    if (from !== null && members.length > from) checkGrowth(host.limits, systemTime.wall().at / 1000);
    checkNodes(members.length, plugin.entry, host.limits, from === null ? 'present' : 'work');
    const keyless = members.filter(({ publicKey }) => publicKey === '').map(({ id }) => id);
    demandKeys(plugin.descriptor, keyless);
  };
}

/** Throws HS-1007 for a key of another kind. */
export function signingKeyOf({ signingKey: pem }: Founders): KeyObject | null {
  const signingKey = pem === undefined ? null : createPrivateKey(pem);
  if (signingKey !== null && signingKey.asymmetricKeyType !== 'ed25519')
    throw new HyperSyncError(codes.invalidConfiguration, 'The signing key is of another kind than Ed25519.');
  return signingKey;
}

/** The same on every founder: in the order of their names, and without addresses, which may differ from where one looks. */
export function membersOf(options: Founders): Epoch['members'] {
  const { nodeId, peers, weight = 1 } = options;
  const signingKey = signingKeyOf(options);
  const self = { id: nodeId, address: '', weight, publicKey: signingKey === null ? '' : publicKeyOf(signingKey) };
  const others = peers
    .filter(({ id }) => id !== nodeId)
    .map((peer) => ({ id: peer.id, address: '', weight: peer.weight ?? 1, publicKey: peer.publicKey ?? '' }));
  return [self, ...others].sort((a, b) => (a.id < b.id ? -1 : 1));
}
