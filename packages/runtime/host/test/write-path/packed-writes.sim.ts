import { fromUtf8, toUtf8 } from '@hypersync/base';
import { AbiWriter, type Decision } from '@hypersync/interface';
import { describe, expect, it } from 'vitest';
import { packWrite } from '@hypersync/state';
import { IS_LONG } from '../../../../../test/strict.ts';
import { DecisionDigest } from '../../src/audit/decision-digest.ts';
import type { Node } from '../../src/node/node.ts';
import { watchNode } from '../../src/service/watch.ts';
import type { WatchItem } from '../../src/telemetry/watch-buffer.ts';
import { ORDERED } from '../../../../../test/world/mechanisms.ts';
import { withNodes, type NodesOptions, type SimulatedNodes } from '../simulated-nodes.ts';

const PATIENT = { timeoutMs: 60_000 };
const numbers = (count: number, first = 1): number[] => Array.from({ length: count }, (_, i) => first + i);
const indexOf = ({ position }: Pick<Decision, 'position'>): number => ('index' in position ? position.index : 0);

interface Witnessed extends SimulatedNodes {
  readonly node: Node;
  readonly decisions: ReadonlyMap<string, readonly Decision[]>;
  /** Waits until every node has applied this many writes. */
  readonly settled: (count: number) => Promise<void>;
}

const witnessing = (options: NodesOptions, scenario: (cluster: Witnessed) => Promise<void>): Promise<void> =>
  withNodes(options, (cluster) => {
    const { world, nodes } = cluster;
    const decisions = new Map(nodes.map(({ id }) => [id, [] as Decision[]]));
    world.onEvent = (event, id) => {
      if (event.type === 'decision') decisions.get(id)!.push(event.decision);
    };
    const haveApplied = (count: number) => nodes.every(({ id }) => world.node(id).member.state.applied >= count);
    const settled = (count: number) => world.waitFor(() => haveApplied(count), PATIENT.timeoutMs, 'a node lags');
    return scenario({ ...cluster, node: nodes[0], decisions, settled });
  });

const proposeAll = (node: Node, all: readonly number[], value = 'v') =>
  Promise.all(all.map((n) => node.propose({ key: `k${n}`, value }, PATIENT)));

const putAll = (node: Node, all: readonly number[]) =>
  Promise.all(all.map((n) => node.store.execute({ type: 'put', key: toUtf8(`k${n}`), value: toUtf8('v') }, PATIENT)));

function digestOf(decisions: readonly Decision[]): string {
  const batches: unknown[] = [];
  const digest = new DecisionDigest((batch) => batches.push(batch));
  for (const decision of decisions) digest.add(decision);
  digest.end();
  return JSON.stringify(batches);
}

it.each(IS_LONG ? ORDERED : ['raft', 'pbft'])(
  '%s decides 100 commands of one event loop turn in few entries, each with its own revision and index',
  (mechanism) =>
    witnessing({ mechanism, size: 4 }, async ({ node, decisions, settled }) => {
      const responses = await putAll(node, numbers(100));
      expect(new Set(responses.map(({ revision }) => revision)).size).toBe(100);
      expect(node.member.state.logIndex).toBeLessThan(10);
      await settled(100);
      for (const seen of decisions.values()) expect(seen.map(indexOf)).toEqual(numbers(100));
      expect(new Set(decisions.values().map(digestOf)).size).toBe(1);
    }),
);

describe('under raft', () => {
  it('each write has its own position and result, and a retry gets the same ones at any node', () =>
    witnessing({ mechanism: 'raft', size: 3 }, async ({ nodes, node, decisions }) => {
      const compare = (at: Node, id: number) =>
        at.propose({ key: 'lock', value: `${id}`, expected: null }, { ...PATIENT, session: { id, sequence: 1 } });
      const first = await Promise.all(numbers(20).map((id) => compare(node, id)));
      expect(first.map(indexOf)).toEqual(numbers(20));
      expect(first.map(({ answer }) => answer![0])).toEqual(numbers(20).map((id) => (id === 1 ? 1 : 0)));

      const again = [await compare(nodes[1], 1), ...(await Promise.all([7, 8].map((id) => compare(nodes[2], id))))];
      expect(again.map((one) => [indexOf(one), one.answer![0]]).join(' ')).toBe('1,1 7,0 8,0');
      expect(indexOf(await node.read('lock'))).toBe(20);
      expect(decisions.get('n1')).toHaveLength(20);
    }));

  it('a watch resumes in the middle of an entry', () =>
    witnessing({ mechanism: 'raft', size: 1 }, async ({ node }) => {
      await proposeAll(node, numbers(10));
      expect(node.member.state.logIndex).toBe(1);
      const watch = watchNode(node, { epoch: 1, index: 8 });
      const items: WatchItem[] = [];
      for await (const item of watch) if (items.push(item) === 4) break;
      expect(items).toMatchObject([
        { type: 'bearing', missed: false },
        ...[8, 9, 10].map((index) => ({ decision: { position: { index } } })),
      ]);
    }));

  it('the limits apply to each write of a packed entry', () =>
    witnessing({ mechanism: 'raft', size: 1, store: { quotaBytes: 64 * 1024 } }, async ({ node }) => {
      const sizes = [30_000, 40_000, 30_000];
      const outcomes = await Promise.allSettled(
        [...sizes.map((size, i) => ({ key: `k${i}`, value: new Uint8Array(size) })), { key: '\ud800', value: 'v' }].map(
          (proposal) => node.propose(proposal),
        ),
      );
      const codes = outcomes.map((one) => (one.status === 'rejected' ? (one.reason as { code: string }).code : 'ok'));
      expect(codes).toEqual(['ok', 'HS-2060', 'ok', 'HS-2019']);
      expect(node.member.state.logIndex).toBe(1);
    }));

  it('a client cannot forge a packed entry, even without a session', () =>
    witnessing({ mechanism: 'raft', size: 1 }, async ({ node, decisions }) => {
      const entry = new AbiWriter(100);
      for (const session of [1, 2]) packWrite(entry, { session, sequence: 1, value: toUtf8('inner') });
      await node.propose(entry.written(), { session: { id: 0, sequence: 0 } });
      expect(decisions.get('n1')!.map(({ value }) => value.length)).toEqual([entry.length]);
    }));

  it('a member that catches up from a checkpoint, or restarts, continues the numbering', () =>
    witnessing({ mechanism: 'raft', size: 3 }, async ({ world, nodes, node, decisions, settled }) => {
      await nodes[2].stop({ drainMs: 0 });
      const retried = { ...PATIENT, session: { id: 5, sequence: 1 } };
      await Promise.all([proposeAll(node, numbers(3)), node.propose('once', retried)]);
      await proposeAll(node, numbers(500), 'x'.repeat(20_000));
      // A checkpoint is written in the background, and until then the leader would send its log.
      await world.waitFor(() => nodes.slice(0, 2).every((one) => one.checkpoints.length > 1), 5000, 'no checkpoint');
      await nodes[1].stop({ drainMs: 0 });
      await Promise.all(['n2', 'n3'].map((id) => world.restart(id)));
      await settled(504);
      expect(decisions.get('n3')!.length).toBeLessThan(504);
      for (const one of nodes.map(({ id }) => world.node(id))) {
        expect(one.checkpoints.length).toBeGreaterThan(0);
        expect(indexOf(await one.propose('once', retried))).toBe(4);
      }
      expect(indexOf(await world.node('n3').propose('next', PATIENT))).toBe(505);
    }));

  it('nothing is packed until the feature version is raised, and a watch sees no gap there or later', () =>
    witnessing({ mechanism: 'raft', size: 1, featureVersion: 1 }, async ({ node }) => {
      const watch = watchNode(node, null);
      const entries: number[] = [];
      for (const target of [{ featureVersion: 5 }, { config: { maxPending: 999 } }, null]) {
        await proposeAll(node, numbers(5));
        entries.push(node.member.state.logIndex);
        if (target !== null) await node.migration.start({ mechanism: 'raft', ...target });
      }
      expect(entries).toEqual([5, 1, 1]);
      await node.stop();
      const items: WatchItem[] = [];
      for await (const item of watch) items.push(item);
      expect(items.filter((item) => item.type === 'bearing' && item.missed)).toEqual([]);
      expect(items.flatMap((item) => (item.type === 'sealed' ? indexOf(item.end) : []))).toEqual([5, 5]);
      expect(items.filter(({ type }) => type === 'decision')).toHaveLength(15);
    }));
});

describe('under pbft', () => {
  it('proposals share an entry with commands, and each gets its own receipt', () =>
    witnessing({ mechanism: 'pbft', size: 4 }, async ({ node, decisions }) => {
      const [, proposed] = await Promise.all([putAll(node, numbers(10)), proposeAll(node, numbers(10), 'certified')]);
      expect(node.member.state.logIndex).toBe(1);
      expect(new Set(proposed.map(({ certificate }) => Buffer.from(certificate).toString('hex'))).size).toBe(10);
      for (const one of proposed) {
        const decision = decisions.get('n1')![indexOf(one) - 1]!;
        expect(fromUtf8(decision.value.subarray(-9))).toBe('certified');
      }
    }));

  it('writes succeed although the mechanism is configured for values smaller than their entry', () =>
    witnessing({ mechanism: 'pbft', size: 4, config: { maxValueBytes: 100 } }, async ({ node }) => {
      const responses = await putAll(node, numbers(40));
      expect(new Set(responses.map(({ revision }) => revision)).size).toBe(40);
      await expect(node.store.execute({ type: 'put', key: toUtf8('k'), value: new Uint8Array(101) })).rejects.toThrow(
        'too-large',
      );
    }));
});
