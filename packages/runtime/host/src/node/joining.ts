/** @file Connects a node to both ends of the transfer that precedes a new member's first epoch. */
import { encode } from '@hypersync/base/shape';
import type { NodeId } from '@hypersync/interface';
import type { Epoch } from '../epoch/epoch.ts';
import { decodePrefetchRequest, PREFETCH_TOPIC, type PrefetchStatus } from '../epoch/messages/prefetch.ts';
import { COPY_PART_TOPIC, decodePartRequest, encodePart, PREFETCH_COPY_TOPIC } from '../epoch/messages/state-copies.ts';
import { trustedBy } from '../lifecycle/knowledge.ts';
import type { NodeDeps } from '../runner/deps.ts';
import type { JoinerDeps } from '../migration/joiners.ts';
import type { PeerCalls } from '../requests/peer-calls.ts';
import { CopyServer } from '../transfer/copy-server.ts';
import { prefetchSourceFor, type SourceParts } from './prefetch-sources.ts';

const NOTHING_TO_FETCH: PrefetchStatus = { phase: 'done', bytes: 0, totalBytes: 0 };
const PROSPECTIVE = { prospective: true } as const;

/** The parts of a node that fetch and serve the state for a new member. */
export interface JoiningParts extends SourceParts {
  readonly calls: PeerCalls;
}

/**
 * Answers a coordinator's requests to fetch the state in advance. A node that already takes part in an epoch has
 * nothing to fetch.
 */
export function servePrefetch({ epochs, calls }: JoiningParts): void {
  const serve = (topic: string, answer: (request: Uint8Array, from: NodeId) => PrefetchStatus): void => {
    const isWaiting = (): boolean => (epochs.isMember ? epochs.ended !== null : epochs.state.isUnused);
    calls.serve(topic, async (...call) => encode(isWaiting() ? answer(...call) : NOTHING_TO_FETCH), PROSPECTIVE);
  };
  serve(PREFETCH_TOPIC, (request, from) =>
    epochs.state.prefetcher.request(from, decodePrefetchRequest(request), trustedBy(epochs.lifecycle)),
  );
  serve(PREFETCH_COPY_TOPIC, (request, from) => {
    const fetchPart = (wanted: Uint8Array): Promise<Uint8Array> => calls.call(from, COPY_PART_TOPIC, wanted, 'control');
    return epochs.state.copies.request(from, Buffer.from(request).toString(), fetchPart);
  });
}

/** Serves the state to prospective members, and returns what a coordinator needs to have them fetch it. */
export function offerState({ plugin }: NodeDeps, parts: JoiningParts): JoinerDeps {
  const { epochs, calls } = parts;
  const copies = new CopyServer((digest) => epochs.genesisOf(digest));
  const servePart = async (request: Uint8Array): Promise<Uint8Array> =>
    encodePart(await copies.serve(decodePartRequest(request)));
  calls.serve(COPY_PART_TOPIC, servePart, PROSPECTIVE);
  return {
    calls,
    prefetchSourceFor: (next) => prefetchSourceFor(plugin(next.mechanism).descriptor, parts, copies),
    joinersOf(next: Epoch) {
      const isNew = (id: NodeId): boolean => !epochs.member.genesis.epoch.members.some((member) => member.id === id);
      return next.members.map(({ id }) => id).filter(isNew);
    },
  };
}
