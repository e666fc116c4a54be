/**
 * @file The text with which a node refuses a peer that it does not list. Released nodes send the epoch and the cluster
 * only in this text, so its wording is part of the peer protocol, and is written and parsed only here.
 */
import { codes } from '@hypersync/base';
import type { NodeId } from '@hypersync/interface';
import type { Expulsion, PeerState } from './transport.ts';

/** Returns the text of the refusal. */
export function describeNonMember(
  refuser: NodeId,
  refused: NodeId,
  epoch?: number,
  clusterId?: string,
  expulsion?: Expulsion | null,
): string {
  const where = `${epoch === undefined ? '' : ` of epoch ${epoch}`}${clusterId === undefined ? '' : ` in cluster ${clusterId}`}`;
  return `node "${refuser}" does not list node "${refused}" as a member${where}${expulsion == null ? '' : describeExpulsion(expulsion)}`;
}

function describeExpulsion({ offence, epoch, requiredStake }: Expulsion): string {
  const stake = requiredStake === null ? '' : ` and needs a stake of ${requiredStake}`;
  return `; it was convicted of ${offence} in epoch ${epoch}${stake}`;
}

/** Returns the conviction that a peer's refusal names, or null if it names none. */
export function parseExpulsion({ problem }: Pick<PeerState, 'problem'>): Expulsion | null {
  const pattern = /; it was convicted of ([\w-]{1,64}) in epoch (\d{1,15})(?: and needs a stake of (\d{1,15}))?/;
  const [, offence, epoch, stake] = pattern.exec(problem ?? '') ?? [];
  if (offence === undefined) return null;
  return { offence, epoch: Number(epoch), requiredStake: stake === undefined ? null : Number(stake) };
}

/**
 * Returns the epoch and the cluster in which a peer does not list this node. Each is null unless a refusal names it.
 */
export function parseNonMember({ connected, problem }: Pick<PeerState, 'connected' | 'problem'>): {
  readonly epoch: number | null;
  readonly clusterId: string | null;
} {
  const refusal = !connected && problem?.startsWith(codes.peerNotAMember) === true ? problem : '';
  const [, epoch, clusterId = null] = / as a member(?: of epoch (\d+))?(?: in cluster (\w{32}))?/.exec(refusal) ?? [];
  return { epoch: epoch === undefined ? null : Number(epoch), clusterId };
}
