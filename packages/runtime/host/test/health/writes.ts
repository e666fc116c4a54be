import type { Descriptor } from '@hypersync/interface';
import type { Proposal } from '@hypersync/state';
import { expect } from 'vitest';
import type { Node } from '../../src/node/node.ts';
import type { World } from '../../../../../test/world/world.ts';

export const NODES = ['a', 'b', 'c', 'd'];

export function proposalFor({ id, guarantee }: Descriptor): Proposal {
  if (guarantee === 'approximate') return { kind: 'input', value: id === 'riemannian-barycenter' ? [0, 0, 1] : [0, 0] };
  return id === 'gossip' ? { kind: 'publish', value: Uint8Array.of(1) } : { key: 'color', value: 'blue' };
}

/** Attempts a write, and returns whether it commits. */
export async function commits(node: Node, timeoutMs = 15_000): Promise<boolean> {
  try {
    await node.propose(proposalFor(node.descriptor), { timeoutMs });
    return true;
  } catch (thrown) {
    expect(thrown).toMatchObject({ code: expect.stringMatching(/^HS-20(17|58)$/) });
    return false;
  }
}

/** Approximate agreement commits nothing until the other members have a reading too. */
export async function giveReadings(world: World): Promise<void> {
  if (world.node('a').descriptor.guarantee !== 'approximate') return;
  await Promise.all(NODES.map((id) => commits(world.node(id))));
}
