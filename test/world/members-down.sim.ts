import type { NodeId } from '@hypersync/interface';
import { describe, expect, it } from 'vitest';
import { quorumOf } from '../../packages/runtime/host/src/epoch/quorum.ts';
import { DEFAULT_RETRY_POLICY } from '../../packages/runtime/host/src/requests/retry.ts';
import { NETWORKED, ready } from '../../packages/runtime/host/test/identity/cluster.ts';
import { IS_LONG } from '../strict.ts';
import { MECHANISMS, mechanismsAt } from './mechanisms.ts';
import { inWorld, type World } from './world.ts';

/** The shortest default: that of a node in a program. The client library, REST and the CLI wait longer. */
const TIMEOUT = { timeoutMs: DEFAULT_RETRY_POLICY.attemptMs };
/** Enough for every member to get its turn where the leader rotates. */
const WRITES = IS_LONG ? 40 : 8;

const { plugins } = await mechanismsAt(MECHANISMS);

/**
 * Returns sets of a member and as many of its successors as may fail with it, because leaders follow in that order.
 * Every member that may fail is in one of them. In the long run, every member also begins one.
 */
function worstFailures(ids: readonly NodeId[], isTolerated: (down: readonly NodeId[]) => boolean): NodeId[][] {
  const failures: NodeId[][] = [];
  for (const [i, first] of ids.entries()) {
    if (!isTolerated([first]) || (!IS_LONG && failures.flat().includes(first))) continue;
    const down: NodeId[] = [];
    for (const id of [...ids.slice(i), ...ids.slice(0, i)]) if (isTolerated([...down, id])) down.push(id);
    failures.push(down);
  }
  return failures;
}

/** Writes through one of the members. An approximate agreement needs a reading from each of them. */
function write(world: World, ids: readonly NodeId[], turn: number): Promise<unknown> {
  const node = world.node(ids[turn % ids.length]!);
  if (node.descriptor.guarantee === 'approximate')
    return Promise.all(ids.map((id, i) => world.node(id).propose([turn / 100, i / 100], TIMEOUT)));
  return node.propose(node.descriptor.id === 'gossip' ? 'news' : { key: `key${turn}`, value: 'value' }, TIMEOUT);
}

describe.for(MECHANISMS)('%s with its defaults', (mechanism) => {
  const { descriptor } = plugins.get(mechanism)!;
  const few = Math.max(3, descriptor.faults.minNodes);
  const equal = [few, 7].map((size) => Array.from({ length: size }, () => 1));
  const unequal = [[2, 3, 4, 5].slice(0, few), [1, 1, 1, 100].slice(-few), [1, 1, 1, 2, 3, 5, 8]];
  const clusters = [...equal, ...(descriptor.capabilities.weights ? unequal : [])].map((weights) => ({ weights }));

  it.for(clusters)(
    'takes writes with as many members down as it tolerates, of weights $weights',
    async ({ weights }) => {
      const nodes = 'abcdefg'.slice(0, weights.length).split('');
      const member = (id: NodeId) => ({ publicKey: id, weight: weights[nodes.indexOf(id)]! });
      const options = { ...NETWORKED, mechanisms: [mechanism], nodes, member, realDurations: true };
      const survivorsOf = (down: readonly NodeId[]) => nodes.filter((id) => !down.includes(id));
      const alone = { ...options, late: survivorsOf(['a']) };
      const { value: quorum } = await inWorld(alone, async (world) => quorumOf(descriptor, world.node('a').epoch));
      const failures = worstFailures(nodes, (down) => down.length < nodes.length && quorum.isMetBy(survivorsOf(down)));
      expect(failures.length).toBeGreaterThan(0);

      for (const down of failures) {
        await inWorld(options, async (world) => {
          await ready(world, nodes.join(''));
          await write(world, nodes, 0);
          // A host without power resets no connection, so its peers learn of the failure only from its silence.
          for (const id of down) {
            world.network.cutPower(id);
            world.kill(id);
          }
          for (let turn = 1; turn <= WRITES; turn++) {
            await expect(
              write(world, survivorsOf(down), turn),
              `write ${turn} without ${down.join()}`,
            ).resolves.toBeDefined();
          }
        });
      }
    },
  );
});
