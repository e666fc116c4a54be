import type { Prng } from '@hypersync/consensus-kit';
import { type ComplianceOptions, type OperationDraft } from '@hypersync/testkit/consensus';
import plugin, { encodeMutation, type Mutation } from '../src/index.ts';
import { countedOnce, whatAllKnowDeletedHoldsNoPlace, whatNobodyRemovesStays } from './invariants.ts';

/** Some values are so large that a whole state does not fit one part. */
function registerMutation(random: Prng, type: 'lww-register' | 'mv-register', { id, value }: OperationDraft): Mutation {
  if (random.chance(1, 6)) return { type, action: 'clear' };
  return { type, action: 'set', value: random.chance(1, 4) ? new Uint8Array(2_500).fill(id) : value };
}

function setMutation(random: Prng, { id }: OperationDraft): Mutation {
  const type = 'or-set';
  if (random.chance(1, 4)) return { type, action: 'add', element: `keep${id}` };
  return { type, action: random.chance(1, 3) ? 'remove' : 'add', element: `e${random.nextInt(4)}` };
}

/** Uses indexes near the start, so that members conflict. An index past the end is rejected. */
function textMutation(random: Prng, { id }: OperationDraft): Mutation {
  const type = 'text';
  if (random.chance(1, 20)) return { type, action: 'clear' };
  if (random.chance(2, 5)) return { type, action: 'delete', index: random.nextInt(4), length: 1 + random.nextInt(3) };
  return { type, action: 'insert', index: random.nextInt(5), text: `<${id}>` };
}

function listMutation(random: Prng, { value }: OperationDraft): Mutation {
  const type = 'list';
  if (random.chance(1, 20)) return { type, action: 'clear' };
  if (random.chance(2, 5)) return { type, action: 'delete', index: random.nextInt(4), length: 1 };
  return { type, action: 'insert', index: random.nextInt(5), values: [value] };
}

/** A map of maps: whole branches come and go. */
function mapMutation(random: Prng, draft: OperationDraft, depth = 0): Mutation {
  const type = 'or-map';
  const field = `f${random.nextInt(3)}`;
  if (depth === 0 && random.chance(1, 6)) return { type, action: 'put', field: `keep${draft.id}`, value: draft.value };
  if (random.chance(1, 5)) return { type, action: 'remove', field };
  if (depth > 0 && random.chance(1, 12)) return { type, action: 'clear' };
  if (field === 'f0') return { type, action: 'put', field, value: draft.value };
  const leaf = field === 'f1' ? textMutation(random, draft) : mapMutation(random, draft, depth + 1);
  return { type, action: 'update', field, mutation: depth > 2 ? textMutation(random, draft) : leaf };
}

/** One type per name, so that clients conflict on every type. */
function randomMutation(random: Prng, draft: OperationDraft): Mutation {
  switch (Number(draft.key.slice(1)) % 8) {
    case 0:
      return textMutation(random, draft);
    case 1:
      return { type: 'pn-counter', action: 'add', amount: random.nextInt(11) - 5 };
    case 2:
      return registerMutation(random, 'lww-register', draft);
    case 3:
      return registerMutation(random, 'mv-register', draft);
    case 4:
      return setMutation(random, draft);
    case 5:
      return mapMutation(random, draft);
    case 6:
      return { type: 'g-counter', action: 'add', amount: 1 + random.nextInt(5) };
    default:
      return listMutation(random, draft);
  }
}

const mutate = (mutation: Mutation) => ({ kind: 'mutate', key: 'x', value: encodeMutation(mutation) }) as const;
const typed = (text: string) => mutate({ type: 'text', action: 'insert', index: 0, text });
const erased = mutate({ type: 'text', action: 'delete', index: 0, length: 1 });
const put = (word: string) =>
  mutate({ type: 'or-map', action: 'put', field: 'f', value: new TextEncoder().encode(word) });
const removed = mutate({ type: 'or-map', action: 'remove', field: 'f' });

const detail = (
  name: string,
  node: { readonly status: { readonly detail: Readonly<Record<string, unknown>> } | null },
) => Number(node.status?.detail[name]);

/** Simulation options shared by the compliance suite, the long runs, the planted bugs and the explorer. */
export const simulation: ComplianceOptions<'convergent'> = {
  plugin,
  // Small limits force full-state transfers, multi-part transfers and overflows of the out-of-order buffer.
  config: { maxLogDots: 24, maxPartBytes: 4_096, maxEarlyDeltas: 3 },
  // Thirty anti-entropy rounds: twenty to abandon a transfer from a crashed member (`MAX_SILENCE`), plus a margin.
  recoverWithin: 3_000_000,
  badConfigs: [{ maxPartBytes: 1 }, { maxStateBytes: 134_217_728, maxTransferBytes: 134_217_728 }],
  workload: {
    keys: 8,
    operation: (random, draft) => ({
      kind: 'mutate',
      key: draft.key,
      value: encodeMutation(randomMutation(random, draft)),
    }),
  },
  worlds: [
    { nodes: 3, order: 'links', operations: [typed('a'), typed('b')], budget: { timeouts: 0, proposals: 2 } },
    { nodes: 3, order: 'prompt', operations: [typed('a'), typed('b'), erased], budget: { timeouts: 0, proposals: 3 } },
    { nodes: 3, order: 'prompt', operations: [typed('a'), erased], budget: { timeouts: 1, proposals: 2, late: 1 } },
    { nodes: 3, order: 'prompt', operations: [put('a'), removed], budget: { timeouts: 1, proposals: 2, losses: 1 } },
    { nodes: 3, order: 'prompt', operations: [put('a'), put('b')], budget: { timeouts: 1, proposals: 2, crashes: 1 } },
    { nodes: 3, order: 'prompt', operations: [put('a')], budget: { timeouts: 0, proposals: 1, stops: 1, late: 1 } },
  ],
  invariants: [countedOnce('k6', 5), whatNobodyRemovesStays('k4', 'k5'), whatAllKnowDeletedHoldsNoPlace()],
  sometimes: [
    { name: 'deleted elements waiting', seen: (node) => detail('tombstones', node) > 0 },
    { name: 'deleted elements collected', seen: (node) => detail('collected', node) > 0 },
    { name: 'early delta', seen: (node) => detail('early', node) > 0 },
    { name: 'early delta dropped', seen: (node) => detail('dropped', node) > 0 },
    { name: 'whole state given', seen: (node) => detail('wholes', node) > 0 },
    { name: 'answer in parts', seen: (node) => detail('parts', node) > 0 },
  ],
};
