import { LIMITS } from '@hypersync/base';
import { expect, it } from 'vitest';
import { decodeGenesis, encodeGenesis, type Epoch, type Genesis } from '../../src/epoch/epoch.ts';
import { extendHistory, lastPeriods, periodsSince, votersOf } from '../../src/epoch/epoch-history.ts';
import { listEpochs } from '../../src/node/epoch-report.ts';
import type { Node } from '../../src/node/node.ts';

function epochOf(number: number, weightOf: (member: number) => number, size = 10): Epoch {
  const members = Array.from({ length: size }, (_, i) => ({
    id: `n${String(i).padStart(3, '0')}`,
    address: 'secret:1',
    weight: weightOf(i),
    publicKey: String(i).padEnd(64, 'a'),
  }));
  return { number, mechanism: 'pbft', config: { batch: 1 }, members, featureVersion: 3 };
}

function after([first, ...others]: readonly Epoch[], maxBytes?: number): Genesis {
  return others.reduce<Genesis>(
    (genesis, epoch) => ({ ...genesis, epoch, history: extendHistory(genesis, epoch, maxBytes) }),
    { epoch: first!, transferred: { kind: 'nothing' } },
  );
}

const range = (count: number): number[] => Array.from({ length: count }, (_, i) => i + 1);
const sizeOf = ({ history = [] }: Genesis): number => history.reduce((sum, { length }) => sum + length, 0);
const nodeAt = (genesis: Genesis) => ({ id: 'n', member: { genesis } }) as Node;
/** Every weight swings by more than two bytes can hold. */
const swinging = (size?: number) => (number: number) =>
  epochOf(number, (i) => 1 + number + ((number + i) % 2) * 140_000, size);

it('takes no space for epochs that change nothing', () => {
  const steady = (count: number) => after(range(count).map((number) => epochOf(number, () => 7)));
  expect(sizeOf(steady(120))).toBe(sizeOf(steady(2)));
  expect([...periodsSince(steady(120), 1)]).toMatchObject([{ firstEpoch: 1, lastEpoch: 120 }]);
});

it('holds 120,000 epochs in which ten weights change', () => {
  const genesis = after(range(520).map(swinging()));
  const [segment] = genesis.history!;
  const epochs = [...periodsSince({ ...genesis, history: [segment!] }, 1)].length - 1;
  expect(genesis.history).toHaveLength(2);
  expect(epochs * (LIMITS.epochHistoryBytes / segment!.length - 1)).toBeGreaterThan(120_000);
});

it('lists every epoch across segments and pages, and drops the oldest beyond the limit', () => {
  const epochs = range(200).map(swinging(60));
  const node = nodeAt(decodeGenesis(encodeGenesis(after(epochs)), 'The test'));
  const listed = [];
  for (let since: number | null = 1; since !== null;) {
    const { periods, next } = listEpochs(node, { since });
    listed.push(...periods.map(({ members }) => members));
    since = next;
  }
  expect(listed).toEqual(epochs.map(votersOf));
  expect(lastPeriods(node.member.genesis, 64).map(({ firstEpoch }) => firstEpoch)).toEqual(range(200).slice(-64));

  const cut = after(epochs, 40_000);
  const { recordedSince } = listEpochs(nodeAt(cut));
  expect(sizeOf(cut)).toBeLessThanOrEqual(40_000);
  expect(listEpochs(nodeAt(cut), { epoch: recordedSince }).periods[0]!.members).toEqual(listed[recordedSince - 1]);
  expect(() => listEpochs(nodeAt(cut), { epoch: recordedSince - 1 })).toThrow(/not on record/);
});

it('claims nothing about the epochs that a recovery skipped', () => {
  const node = nodeAt(after([1, 100_001, 100_002].map((number) => epochOf(number, () => Number.MAX_SAFE_INTEGER))));
  expect(listEpochs(node).periods).toMatchObject([{ lastEpoch: 1 }, { firstEpoch: 100_001, lastEpoch: 100_002 }]);
  expect(() => listEpochs(node, { epoch: 2 })).toThrow(/not on record/);
});

it('reveals nothing else of an epoch record', () => {
  const epochs = range(2).map(
    (number) => ({ ...epochOf(number, () => number), security: 'secret' }) as unknown as Epoch,
  );
  expect(JSON.stringify(listEpochs(nodeAt(after(epochs))))).not.toContain('secret');
});
