/** @file Checks the name and the notes of a new release. */
import { codes, HyperSyncError, sha512Hex, toUtf8 } from '@hypersync/base';
import { MAX_NOTES_BYTES } from '@hypersync/manifest';
import type { CatalogState } from '../tree/catalog-state.ts';
import { namedRelease, refusal } from './history.ts';
import type { ReleaseRecord } from './records.ts';

const MAX_NAME_LENGTH = 64;

/** The name and notes of a release as the vendor has typed them. */
export interface GivenLabels {
  readonly name?: string | undefined;
  readonly notes?: string | undefined;
}

/** The validated name and notes of a release. */
export interface Labels {
  readonly name: string | null;
  /** The notes as they are stored. */
  readonly notes: Uint8Array | null;
}

/**
 * Validates the name and the notes, and encodes the notes.
 * @throws HS-1002 for an invalid name or invalid notes, or HS-1008 if the notes are too long.
 */
export function checkedLabels({ name, notes }: GivenLabels): Labels {
  return { name: checkedName(name), notes: storedNotes(notes) };
}

/** Throws HS-1791 if a release has this name. */
export function requireUnusedName(state: CatalogState, name: string | null, channel: string): void {
  const namesake = name === null ? undefined : state.releases?.find((record) => record.name === name);
  if (namesake === undefined) return;
  throw refusal(
    `Release ${namesake.number} already has the name ${name}, and a release never changes.`,
    `Choose another --name, or promote that release: hyper-publish channel set ${channel} ${namesake.number}`,
  );
}

/** Names a release after its base and a fix, as in `2027.1+cve-17`. Returns null if that name cannot be used. */
export function derivedName(state: CatalogState, base: ReleaseRecord, fix: string): string | null {
  const known = namedRelease(state, base.number);
  const name = `${(known.name ?? known.basedOn)?.split('+')[0] ?? base.number}+${fix}`;
  return name.length > MAX_NAME_LENGTH || state.releases?.some((record) => record.name === name) === true ? null : name;
}

/** Checks whether a release has the labels that are given. */
export function hasLabels(record: ReleaseRecord, { name, notes }: Labels): boolean {
  return (name === null || name === record.name) && (notes === null || sha512Hex(notes) === record.notes?.sha512);
}

function checkedName(name: string | undefined): string | null {
  if (name === undefined) return null;
  if (name.length <= MAX_NAME_LENGTH && /^[A-Za-z0-9][A-Za-z0-9 ._+-]*$/.test(name) && !/^\d+$| $/.test(name))
    return name;
  throw new HyperSyncError(
    codes.invalidUsage,
    `${JSON.stringify(name.slice(0, 80))} is not a valid name for a release.`,
    {
      hint: 'Use up to 64 letters, digits, spaces, ".", "_", "+" and "-", and not digits alone, which stand for a number.',
    },
  );
}

function storedNotes(notes: string | undefined): Uint8Array | null {
  const text = notes?.replaceAll(/\r\n?/g, '\n').trimEnd() ?? '';
  if (toUtf8(text).length > MAX_NOTES_BYTES)
    throw new HyperSyncError(codes.limitExceeded, `The notes are longer than ${MAX_NOTES_BYTES} bytes.`, {
      hint: 'Shorten them, and link to the rest.',
    });
  if (/[^\P{Cc}\n\t]/u.test(text))
    throw new HyperSyncError(codes.invalidUsage, 'The notes contain control characters.', {
      hint: 'Save them as plain text.',
    });
  return text === '' ? null : toUtf8(JSON.stringify(text));
}
