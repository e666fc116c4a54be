import { LIMITS } from '@hypersync/base';
import { COMPARISON_OPERATORS, COMPARISON_TARGETS } from '@hypersync/kv-model';
import type { Schema } from '../operation.ts';
import { choice, count, flag, list, object, orNull, ref, text } from '../schema.ts';
import { ENTRY_METADATA, proposedValue, SESSION, VALUE_TYPE } from './values.ts';

type Properties = Readonly<Record<string, Schema>>;

const integer = (description: string, minimum: number, maximum = Number.MAX_SAFE_INTEGER): Schema => ({
  type: 'integer',
  minimum,
  maximum,
  description,
});

/** An object schema in which only the listed properties are required. */
const sparse = (description: string, properties: Properties, required: readonly string[] = []): Schema =>
  object(
    description,
    properties,
    Object.keys(properties).filter((name) => !required.includes(name)),
  );

const oneProperty = (description: string, properties: Properties): Schema => ({
  ...sparse(description, properties),
  minProperties: 1,
  maxProperties: 1,
});

const SELECTS = 'It selects a `key`, a `prefix`, or the keys `from` one and before another (`to`).';
const RANGE = { key: ref('Value'), prefix: ref('Value'), from: ref('Value'), to: ref('Value') };
const RECEIPT = { receipt: text('The receipt in base64, if the request has demanded one.') };
const REVISION = { revision: count('The revision of the store after the request; 0 if the cluster has no revisions.') };
const LEASE = { lease: count('Lease ID.'), ttlSeconds: count('Time to live, in seconds.') };
const LEASE_INFO = { ...LEASE, remainingSeconds: count('The time left, as the responding node measures it.') };

const PUT = {
  value: proposedValue(
    'The value to write, which cannot be null. If absent, `lease` is required, and the existing key keeps its value.',
  ),
  lease: integer('The lease to attach the key to. If absent or 0, the key is detached from its lease.', 0),
  keepLease: flag('The existing key keeps its lease. It excludes `lease`.'),
  previous: flag('Returns the entry that was replaced.'),
};
const WRITTEN = {
  previous: ref('Entry'),
  truncated: flag('Present if `previous` was left out because the response reached its size limit.'),
};
const DELETED = {
  deleted: count('The number of keys deleted. Absent if the cluster cannot tell.'),
  more: flag('Whether `limit` left keys in the range.'),
  previous: list(ref('Entry'), 'The deleted entries, if requested, up to the size limit of a response.'),
};
const ENTRIES = {
  entries: list(ref('Entry'), 'In the byte order of their keys.'),
  more: flag('Whether the range has further keys.'),
};
const OUTCOME = {
  succeeded: flag('Whether all comparisons held.'),
  results: list(ref('OperationResult'), 'One for each operation of the branch that was carried out.'),
};

/** Schemas for ranges, transactions, leases and key watches. */
export const STORE_SCHEMAS: Properties = {
  Entry: object(
    'A key with its value, unless only keys were requested. The numbers are 0 if the cluster has no revisions.',
    {
      key: ref('Value'),
      value: ref('Value'),
      type: VALUE_TYPE,
      siblings: list(ref('Sibling'), 'The other values, if concurrent writes have left several.'),
      ...ENTRY_METADATA,
    },
    ['value', 'type', 'siblings'],
  ),
  Page: object(
    'A page of a range.',
    {
      ...ENTRIES,
      next: orNull(text('The `cursor` of the next page; null on the last page.')),
      count: count('The number of keys, if requested.'),
      revision: count('The revision that was read; 0 if the cluster has no revisions.'),
      ...SESSION,
    },
    ['count', 'session'],
  ),
  Prefixes: object('Prefixes that the caller may list.', { prefixes: list(text('A prefix.'), 'In byte order.') }),
  Permissions: object('What the caller may do with a key.', {
    write: flag('Whether it may write the key.'),
    delete: flag('Whether it may delete the key.'),
  }),
  Put: sparse('A write to the key in the path.', PUT),
  Written: sparse('Result of a write.', { ...WRITTEN, ...REVISION, ...RECEIPT, ...SESSION }, ['revision']),
  Deleted: object('Result of a delete.', { ...DELETED, ...REVISION, ...RECEIPT, ...SESSION }, [
    'deleted',
    'receipt',
    'session',
  ]),
  Transaction: sparse(
    `Runs \`success\` if all comparisons hold, and otherwise \`failure\`, under one revision. By default it may have ${LIMITS.txnOperations} operations in each branch and as many comparisons. It cannot put a key that it also writes elsewhere.`,
    {
      compare: list(ref('Condition'), 'The conditions.'),
      success: list(ref('Operation'), 'Carried out if all conditions hold.'),
      failure: list(ref('Operation'), 'Carried out otherwise.'),
    },
  ),
  Condition: sparse(
    `A condition that every selected key must meet. ${SELECTS} Without a key, numbers compare as 0 and a comparison of the value fails.`,
    {
      ...RANGE,
      target: choice(COMPARISON_TARGETS, 'What to compare.'),
      operator: choice(COMPARISON_OPERATORS, 'How the target must relate to the operand.'),
      operand: proposedValue('An integer, or for the target `value` a value.'),
    },
    ['target', 'operator', 'operand'],
  ),
  Operation: oneProperty('An operation in a transaction. It has exactly one property.', {
    get: sparse(`A read. ${SELECTS}`, {
      ...RANGE,
      revision: integer('Reads the state as it was at this revision.', 1),
      limit: integer('The most entries to return.', 1, LIMITS.rangeKeys),
      keysOnly: flag('Omits the values.'),
    }),
    put: sparse('A write.', { key: ref('Value'), ...PUT }, ['key']),
    delete: sparse(`A delete. ${SELECTS}`, {
      ...RANGE,
      limit: integer('The most keys to delete, in order.', 1, LIMITS.deleteKeys),
      previous: flag('Returns the entries that were deleted.'),
      all: flag('Must be true to delete every key. It then needs no other selection.'),
    }),
    transaction: ref('Transaction'),
  }),
  OperationResult: oneProperty('The result of an operation, under the name of that operation.', {
    get: object('Result of a read.', ENTRIES),
    put: sparse('Result of a write.', WRITTEN),
    delete: object('Result of a delete.', DELETED),
    transaction: object('Result of a nested transaction.', OUTCOME),
  }),
  Transacted: object('Result of a transaction.', { ...OUTCOME, ...REVISION, ...RECEIPT }, ['receipt']),
  Compaction: object('The history to discard.', { revision: integer('The oldest revision to keep.', 1) }),
  Compacted: object('Result of a compaction.', REVISION),
  Change: object(
    'A change to a key.',
    {
      key: ref('Value'),
      revision: count('The revision of the change.'),
      entry: ref('Entry'),
      previous: ref('Entry'),
    },
    ['entry', 'previous'],
  ),
  WatchProgress: object('The data of a `progress` event.', {
    revision: count('All changes up to this revision have been sent.'),
  }),
  LeaseRequest: object(
    'A lease to grant.',
    {
      ttlSeconds: integer('Time to live, in seconds.', 1, LIMITS.leaseSeconds),
      lease: integer('Lease ID. Defaults to a random one.', 1),
    },
    ['lease'],
  ),
  Granted: object('A lease whose TTL has just started.', { ...LEASE, ...REVISION }),
  Lease: object('A lease.', {
    ...LEASE_INFO,
    keys: list(ref('Value'), 'The attached keys, if requested.'),
    more: flag('Whether `keys` reached the size limit of a response.'),
    ...REVISION,
  }),
  Leases: object('All leases.', { leases: list(object('A lease.', LEASE_INFO), 'Oldest first.'), ...REVISION }),
  Revoked: object('Result of a revocation.', { deleted: count('The number of keys deleted.'), ...REVISION }),
};
