import { LIMITS } from '@hypersync/base';
import type { Schema } from '../operation.ts';
import { amount, count, flag, list, object, orNull, ref, refOrNull, table, text } from '../schema.ts';

const VECTOR = table({ type: 'integer' }, 'Version vector: the number of included events for each node.');

const position = (kind: string, description: string, properties: Readonly<Record<string, Schema>>): Schema =>
  object(description, {
    class: { type: 'string', const: kind },
    epoch: count('Epoch number.'),
    ...properties,
  });

const POSITION: Schema = {
  description: 'Position of a decision. Its form depends on the guarantee class of the mechanism.',
  oneOf: [
    position('total-order', 'A position in the totally ordered log.', {
      index: count('Index within the epoch, starting at 1, without gaps.'),
    }),
    position('register', 'The tag of a register write.', {
      key: text('Key of the register.'),
      ts: count('Logical timestamp that orders writes.'),
      writer: text('Writer ID, which breaks ties between equal timestamps.'),
    }),
    position('causal', 'An event and its causal context.', {
      dot: object('Identifier of the event.', {
        node: text('Node that created the event.'),
        counter: count('Sequence number of the event at that node.'),
      }),
      context: VECTOR,
    }),
    position('convergent', 'The updates that a replica includes.', {
      root: text('Digest of the state, in hex; empty if the mechanism keeps none.'),
      frontier: VECTOR,
    }),
    position('approximate', 'A round of approximate agreement.', {
      round: count('Round number within the epoch.'),
      epsilon: amount('Maximum distance between any two outputs.'),
    }),
  ],
};

/** A single schema rather than `oneOf`, so that a validation error can name the exact field. */
const VALUE: Schema = {
  type: ['string', 'object'],
  description:
    'Bytes: a string if they are valid UTF-8, otherwise {"base64": "..."}. Long text that needs many escapes is also returned as base64.',
  properties: { base64: { type: 'string', pattern: '^[A-Za-z0-9+/]*={0,2}$' } },
  required: ['base64'],
  additionalProperties: false,
};

const ANY_VALUE: Schema = { anyOf: [orNull(VALUE), { description: 'Any other JSON value.' }] };

/** Returns the schema of a value in a request, which may be any JSON. */
export const proposedValue = (description: string): Schema => ({
  ...ANY_VALUE,
  description: `${description} A string is stored as UTF-8, {"base64": "..."} as the bytes that it encodes, and any other JSON value as its compact JSON text.`,
});

/** What the built-in store knows about a key besides its value. */
export const ENTRY_METADATA = {
  createRevision: count('The revision that created the key.'),
  modRevision: count('The revision that last changed the key.'),
  version: count('The number of writes since the key was created, starting at 1.'),
  lease: count('The lease to which the key is attached, or 0.'),
};

export const VALUE_TYPE = text(
  'The data type, such as pn-counter. The value is then text or JSON. Absent for plain bytes.',
);

export const SESSION = { session: text('Under causal consistency, the `session` parameter for the next request.') };

const TIMEOUT: Schema = {
  type: 'integer',
  minimum: 1,
  maximum: 60_000,
  description: 'Timeout including retries, in milliseconds. Defaults to 10,000.',
};

/** Schemas for proposals, decisions and reads. */
export const VALUE_SCHEMAS: Readonly<Record<string, Schema>> = {
  Value: VALUE,
  Sibling: object('A value in a mechanism without total order.', { type: VALUE_TYPE, value: ref('Value') }, ['type']),
  Position: POSITION,
  Proposal: object(
    'A value for the cluster to decide.',
    {
      key: {
        type: ['string', 'null'],
        maxLength: LIMITS.storeKeyBytes,
        description: 'Key to write. If absent or null, the value is proposed without a key.',
      },
      value: proposedValue('The value to write. Null deletes the key.'),
      expected: proposedValue(
        'Compare-and-set: write only if the key holds this value, or, for null, only if it has no value. Requires total order.',
      ),
      mutates: flag(
        'For the crdt mechanism: the value is an encoded mutation of the object under the key, such as a counter increment.',
      ),
      receipt: {
        type: 'string',
        enum: ['signed', 'multi-signed'],
        description:
          'Demands that `certificate` is a receipt that contains the request. `multi-signed` adds ML-DSA signatures.',
      },
      timeoutMs: TIMEOUT,
    },
    ['key', 'expected', 'mutates', 'receipt', 'timeoutMs'],
  ),
  Committed: object(
    'A proposal that has been committed under the guarantee of the mechanism.',
    {
      success: flag('False only if the `expected` comparison failed.'),
      value: { ...ANY_VALUE, description: 'The proposed value, as it was sent.' },
      current: refOrNull(
        'Value',
        'Present only if the comparison failed: what the key held when the node answered, or null if it had no value.',
      ),
      answer: refOrNull('Value', "Result from the application's state machine."),
      position: ref('Position'),
      certificate: orNull(
        text(
          "Under a Byzantine mechanism, the receipt of the write, in base64. Otherwise it is the mechanism's own proof, or null.",
        ),
      ),
      node: text('ID of the responding node.'),
      attempts: count('Number of attempts that the node made. The proposal was decided once.'),
    },
    ['current'],
  ),
  Reading: object(
    'Result of a read.',
    {
      key: text('The requested key, as it was sent.'),
      values: list(ref('Value'), 'Empty if the key has no value. There are several if the mechanism keeps siblings.'),
      position: ref('Position'),
      node: text('ID of the responding node.'),
      revision: count('The revision that was read. Absent if the cluster has no revisions.'),
      ...ENTRY_METADATA,
      typed: list(
        ref('Sibling'),
        'Present if `values` holds a replicated data type in its binary encoding, of at most 1 MiB: the values as text or JSON.',
      ),
      ...SESSION,
    },
    ['revision', 'typed', 'session', ...Object.keys(ENTRY_METADATA)],
  ),
  DecisionGap: object('The data of a `gap` event.', {
    next: object('The position at which the stream continues.', {
      epoch: count('The epoch.'),
      index: count('The index in its log.'),
    }),
  }),
  StreamLag: object('The data of a `lagged` event.', {
    lost: count('The number of events that the client was too slow to get.'),
  }),
  Decision: object('A decision, as delivered by this node.', {
    key: orNull(text('Null if the value was proposed without a key.')),
    value: refOrNull('Value', 'Null if the key was deleted.'),
    position: ref('Position'),
    proposer: text('The member that proposed it.'),
    applied: flag('False if the decision did not change the state: a failed comparison or a duplicate.'),
  }),
};
