import assert from 'node:assert/strict';
import type { Value } from '@hypersync/client';
import { ACME, GLOBEX } from '../identities.ts';
import type { Feature, Life } from '../life.ts';
import type { Member } from '../member.ts';
import { forAll, until } from '../wait.ts';

const PURPOSE = 'billing';
/** The subject whose key is as old as the cluster. */
export const FIRST_SUBJECT = 'first@example.com';
/** The number of other subjects that are kept. The oldest is erased when there are more. */
const KEPT_SUBJECTS = 4;
/** The number of the latest erased subjects, and of the earlier ones, that a check asks for. */
const ERASED_SAMPLE = 3;

/** A personal value is readable on every member, for its tenant alone, until its subject is erased. */
export function personalData(life: Life): Feature {
  /** The address of each subject, from the oldest to the newest. */
  let stored = new Map<string, string>();
  /** The subjects whose erasure was acknowledged. */
  const erased: string[] = [];
  const erasureAsked = new Set<string>();
  /** The subjects that were first stored after the backup that has just been restored. */
  let lost: readonly string[] = [];
  let count = 0;

  const overRest = (member: Member, operation: string, body: object) =>
    member.rest(ACME.client).call('POST', `/v1/personal-data/${operation}`, body);
  const prefersRest = (): boolean => life.workloadRandom.chance(1, 2);

  async function put(subject: string): Promise<void> {
    const member = life.anyMember();
    const address = { subject, purpose: PURPOSE, name: 'address' };
    const value = `${life.workloadRandom.nextInt(1000)} Harbour Road`;
    if (prefersRest()) await overRest(member, 'put', { ...address, value });
    else await member.grpc(ACME.client).personalData.put(address, value);
    stored.set(subject, value);
  }

  async function assertExport(member: Member, subject: string): Promise<void> {
    const { values, missingValues = 0 } = prefersRest()
      ? await overRest(member, 'export', { subject })
      : await member.grpc(ACME.client).personalData.export({ subject });
    const found = (values as { value: string | Value }[]).map(({ value }) =>
      typeof value === 'string' ? value : value.text(),
    );
    assert.deepEqual(
      { at: member.id, subject, values: found, missingValues },
      { at: member.id, subject, values: stored.has(subject) ? [stored.get(subject)] : [], missingValues: 0 },
    );
  }

  async function assertHiddenFromOtherTenant(member: Member): Promise<void> {
    const { values } = await member.grpc(GLOBEX.client).personalData.export({ subject: FIRST_SUBJECT });
    assert.deepEqual(values, [], `"${member.id}" shows one tenant the personal data of the other.`);
  }

  return {
    name: 'personal data',
    rules: [{ name: 'personal-data', effect: 'allow', tenants: ['*'], actions: ['personal-data:*'] }],
    configure: () => (life.cluster.ownsSettings ? '' : '  personal_data: { enabled: true }\n'),
    async start() {
      if (stored.has(FIRST_SUBJECT)) return;
      // A new member counts only once it has compared its keys with the others, which may be after it is ready.
      await forAll(life.cluster.members, (member) =>
        until(`"${member.id}" has its data keys`, async () => (await member.get('/v1/personal-data')).complete),
      );
      await put(FIRST_SUBJECT);
    },
    async use() {
      await put(`customer-${++count}@example.com`);
      const [, oldest] = stored.keys();
      if (oldest === undefined || stored.size <= 1 + KEPT_SUBJECTS) return;
      stored.delete(oldest);
      erasureAsked.add(oldest);
      await overRest(life.anyMember(), 'erase', { subject: oldest });
      erased.push(oldest);
    },
    async check() {
      const earlier = life.workloadRandom.shuffle(erased.slice(0, -ERASED_SAMPLE)).slice(0, ERASED_SAMPLE);
      const others = [...stored.keys(), ...erased.slice(-ERASED_SAMPLE), ...earlier, ...lost];
      lost = [];
      await Promise.all([
        assertHiddenFromOtherTenant(life.anyMember()),
        forAll(life.cluster.members, (member) => assertExport(member, FIRST_SUBJECT)),
        forAll(others, (subject) => assertExport(life.anyMember(), subject)),
      ]);
    },
    remember() {
      const saved = new Map(stored);
      return () => {
        lost = [...stored.keys()].filter((subject) => !saved.has(subject));
        stored = new Map([...saved].filter(([subject]) => !erasureAsked.has(subject)));
      };
    },
  };
}
