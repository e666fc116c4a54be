import { expect, it } from 'vitest';
import { ARCHIVE_ROWS } from './archive-rows.ts';
import { ARTIFACT_ROWS } from './artifact-rows.ts';
import type { AttackRow } from './fixture.ts';
import { CEREMONY_ROWS } from './ceremony-rows.ts';
import { CRASH_ROWS } from './crash-rows.ts';
import { describeAttacks } from './describe-attacks.ts';
import { EVIDENCE_ROWS } from './evidence-rows.ts';
import { LICENSE_ROWS } from './license-rows.ts';
import { NETWORK_ROWS } from './network-rows.ts';
import { NOT_COVERED } from './not-covered.ts';
import { REGISTRY_ROWS } from './registry-rows.ts';
import { RELEASE_ROWS } from './release-rows.ts';
import { REPLAY_ROWS } from './replay-rows.ts';
import { SIGNING_ROWS } from './signing-rows.ts';
import { SIGSTORE_ROWS } from './sigstore-rows.ts';
import { TUF_ROWS } from './tuf-rows.ts';

const ROWS: readonly AttackRow[] = [
  ...SIGNING_ROWS,
  ...REPLAY_ROWS,
  ...TUF_ROWS,
  ...CEREMONY_ROWS,
  ...RELEASE_ROWS,
  ...ARTIFACT_ROWS,
  ...REGISTRY_ROWS,
  ...NETWORK_ROWS,
  ...ARCHIVE_ROWS,
  ...LICENSE_ROWS,
  ...CRASH_ROWS,
];

/** The attack catalog: the number of attacks for each prefix. */
const LIST = { T: 33, N: 33, X: 19, L: 10, C: 8, K: 3, R: 3, S: 4, E: 6 };

describeAttacks(ROWS);

it('every attack of the catalog has exactly one row, or is listed as not covered', () => {
  const wanted = Object.entries(LIST).flatMap(([letter, count]) =>
    Array.from({ length: count }, (_, index) => `${letter}${String(index + 1).padStart(2, '0')}`),
  );
  const covered = [...ROWS, ...SIGSTORE_ROWS, ...EVIDENCE_ROWS];
  const have = [...covered, ...NOT_COVERED].map(({ id }) => id);
  expect(have.toSorted()).toEqual(wanted.toSorted());
  expect(covered.filter(({ cases }) => cases.length === 0)).toEqual([]);
  expect(NOT_COVERED.map(({ id }) => id)).toEqual(['T30', 'T31', 'L07', 'L08', 'C02']);
});
