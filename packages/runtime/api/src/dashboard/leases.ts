/** @file The sections of the key page that show locks and leases. */
import { quiet, section, table } from '@hypersync/web/components';
import { ago, figure } from '@hypersync/web/format';
import { h, type ComponentChild } from 'preact';
import type { Entry, Value } from '../rest.ts';
import { SHOWN_LEASES, type Lease, type Lock, type StoreView } from './key-reads.ts';
import { keyText } from './stored-bytes.ts';

/** The most keys in one cell. */
const SHOWN_KEYS = 5;

type Link = (key: Value) => ComponentChild;

/** Describes how much of the TTL of a lease remains. */
export function timeLeft({ remainingSeconds, ttlSeconds }: Lease): string {
  return `${ago(remainingSeconds * 1000)} of ${ago(ttlSeconds * 1000)}`;
}

/** Lists the locks and elections with their holders and waiters. */
export function lockSection({ locks, leases }: StoreView, link: Link): ComponentChild {
  if (locks.length === 0) return null;
  const links = (entries: readonly Entry[]): ComponentChild =>
    keyList(
      entries.map(({ key }) => key),
      link,
    );
  const row = ({ name, contenders, isComplete }: Lock): readonly ComponentChild[] => [
    h('code', {}, keyText(name)),
    ...(isComplete
      ? [links(contenders.slice(0, 1)), contenders[0]!.createRevision, links(contenders.slice(1))]
      : ['Too many keys to tell', '–', '–']),
  ];
  const mayLack = leases === null || leases.length > SHOWN_LEASES || locks.length === SHOWN_LEASES;
  return section(
    'Locks and elections',
    table('Waiters are in the order of their turns.', ['Name', 'Holder', '>Fencing token', 'Waiters'], locks.map(row)),
    mayLack ? quiet('There may be more. To see a lock, list the keys with its name as the prefix.') : null,
  );
}

/** Lists the oldest leases with their keys. */
export function leaseSection({ leases, leaseKeys }: StoreView, link: Link): ComponentChild {
  if (leases === null) return null;
  if (leases.length === 0) return section('Leases', quiet('There are no leases.'));
  const rows = leases
    .slice(0, SHOWN_LEASES)
    .map((one) => [one.lease, timeLeft(one), keyList(leaseKeys.get(one.lease) ?? [], link)]);
  const caption =
    leases.length > rows.length
      ? `The oldest ${rows.length} of ${figure(leases.length)} leases`
      : 'Leases, oldest first';
  return section('Leases', table(caption, ['Lease', 'Time left', 'Keys'], rows));
}

function keyList(keys: readonly Value[], link: Link): ComponentChild {
  if (keys.length === 0) return '–';
  const more = keys.length > SHOWN_KEYS ? h('li', {}, `and ${figure(keys.length - SHOWN_KEYS)} more`) : null;
  return h(
    'ol',
    {},
    keys.slice(0, SHOWN_KEYS).map((key) => h('li', {}, link(key))),
    more,
  );
}
