/** @file Saves what the steps have left, and restores it into the same cluster and into a new one. */
import { expect } from 'vitest';
import { eventually, type Member, type Members } from '../../world/member.ts';
import { pointAt } from './own-steps.ts';

/** One kind of state that a backup must give back. */
interface Kind<State = unknown> {
  /** A mechanism has this kind of state if it has the operation. */
  readonly operation: string;
  readonly flags: readonly string[];
  /** Whether f + 1 members must receive the restore. */
  readonly needsConfirmation?: true;
  read(member: Member): Promise<State>;
  /** Changes the state after the backup. */
  change(members: Members): Promise<void>;
  /** Names what the state contains, for the manual. */
  describe(state: State): string;
}

interface SavedKey {
  readonly key: string;
  readonly values: readonly string[];
  readonly type: string | undefined;
  readonly modRevision: number;
  readonly lease: number;
}

const KEYS: Kind<readonly SavedKey[]> = {
  operation: 'list',
  flags: ['--exact'],
  async read({ client }) {
    const { entries } = await client.kv.list({ prefix: '' });
    return entries.map((entry) => {
      const { key, type, modRevision, lease, siblings = [] } = entry;
      const values = [entry, ...siblings].map(({ value }) => Buffer.from(value.bytes).toString('latin1'));
      return { key: key.text(), values: values.toSorted(), type, modRevision, lease };
    });
  },
  async change([{ client }]) {
    await client.kv.delete({ from: 'c', to: 'q' });
    await client.kv.put('by/rest', 'overwritten');
    await client.kv.put('later', 'not saved');
  },
  describe(keys) {
    const found = {
      Keys: keys.length > 0,
      revisions: keys.some(({ modRevision }) => modRevision > 0),
      leases: keys.some(({ lease }) => lease > 0),
      types: keys.some(({ type }) => type !== undefined),
      siblings: keys.some(({ values }) => values.length > 1),
    };
    return new Intl.ListFormat('en-GB').format(Object.entries(found).flatMap(([name, has]) => (has ? name : [])));
  },
};

const EVENTS: Kind = {
  operation: 'events.read',
  flags: [],
  async read({ client }) {
    const { events } = await client.call('events.read', {});
    const texts = (events as { origin: string; value: string }[]).map(({ origin, value }) => `${origin} ${value}`);
    return texts.filter((text) => text !== 'n1 later').toSorted();
  },
  change: ([{ client }]) => client.gossip.publish('later'),
  describe: () => 'Retained events and their origins',
};

const RESULT: Kind = {
  operation: 'result.get',
  flags: [],
  needsConfirmation: true,
  async read({ client }) {
    const { status, value, contributors } = await client.agreement.result();
    expect(['agreed', 'restored']).toContain(status);
    return { value: value!.map((coordinate) => coordinate.toFixed(2)), contributors };
  },
  async change(members) {
    for (const member of members) await member.client.agreement.submit(await pointAt(member, 0.4));
    for (const { client } of members)
      await eventually(async () => expect((await client.agreement.result()).value?.[0]).toBeGreaterThan(0.37));
  },
  describe: () => 'The result and its contributors',
};

const KINDS: readonly Kind[] = [KEYS, EVENTS, RESULT];

export interface Backup {
  /** The cells of the mechanism's row on the page on disaster recovery. */
  readonly cells: readonly string[];
  /** Restores the backup, and checks that every member then has the saved state. */
  restoreInto(target: Members): Promise<void>;
}

/** Saves the state, changes it, and restores it. */
export async function saveAndRestore(members: Members, operations: readonly string[], file: string): Promise<Backup> {
  const kind = KINDS.find(({ operation }) => operations.includes(operation))!;
  const saved = await eventually(async () => {
    const [first, ...others] = await Promise.all(members.map((member) => kind.read(member)));
    for (const state of others) expect(state).toEqual(first);
    return first;
  });
  const restoreInto = async (target: Members): Promise<void> => {
    for (const member of target.slice(0, kind.needsConfirmation === true ? 2 : 1))
      await member.cli('snapshot', 'restore', file, ...kind.flags);
    for (const member of target) await eventually(async () => expect(await kind.read(member)).toEqual(saved));
  };

  await members[1].cli('snapshot', 'save', file);
  await kind.change(members);
  await restoreInto(members);
  const command = ['snapshot restore FILE', ...kind.flags].join(' ');
  const where = kind.needsConfirmation === true ? ' at f + 1 members' : '';
  return { cells: [kind.describe(saved), `\`${command}\`${where}`], restoreInto };
}
