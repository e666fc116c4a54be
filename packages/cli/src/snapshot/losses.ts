/** @file Refuses a restore that would not give the keys back as they were saved, unless the operator consents. */
import { codes, HyperSyncError } from '@hypersync/base';
import type { SnapshotHead } from '@hypersync/host';
import { RESERVED_PREFIX } from '@hypersync/kv-model';
import { plain } from '../report.ts';
import { keysText } from './file.ts';
import type { SnapshotInput } from './input.ts';

export interface ConsentFlags {
  readonly allowWeaker?: boolean;
  readonly force?: boolean;
}

/** What a way of restoring keeps besides the last value of each key. */
export interface Kept {
  /** Leases and reserved keys, which only an atomic restore into the built-in store keeps. */
  readonly store: boolean;
  readonly siblings: boolean;
  readonly types: boolean;
}

/** A file, with the numbers of its keys that have more than one plain value. */
interface Surveyed {
  readonly head: SnapshotHead;
  readonly survey: Readonly<
    Record<'withLease' | 'reservedKeys' | 'withSiblings' | 'withTypes' | 'maybeEncoded', number>
  >;
}

/** Describes what a restore would lose. Each text continues "The restore would lose". */
export function lossesOf({ head, survey }: Surveyed, kept: Kept): readonly string[] {
  const hidesTypes = head.typed !== true && head.position.class === 'convergent';
  const losses = [
    [kept.store ? 0 : survey.withLease, 'the leases of KEYS, which would then never expire'],
    [kept.store ? 0 : survey.reservedKeys, `the personal data in the file, KEYS below ${RESERVED_PREFIX}`],
    [kept.siblings ? 0 : survey.withSiblings, 'all values but the last of KEYS with siblings'],
    [kept.types ? 0 : survey.withTypes, 'the data types of KEYS, whose values would become text or JSON'],
    [hidesTypes ? survey.maybeEncoded : 0, 'any data types of KEYS with binary values, which the file does not record'],
  ] as const;
  return losses.filter(([count]) => count > 0).map(([count, text]) => text.replace('KEYS', keysText(count)));
}

/** @throws HS-2947 if there are losses, unless `--allow-weaker` accepts them. */
export function requireConsent({ allowWeaker }: ConsentFlags, losses: readonly string[], remedy: string): void {
  if (losses.length === 0 || allowWeaker === true) return;
  throw new HyperSyncError(
    codes.restoreNeedsConsent,
    plain(`The restore would lose ${losses.join('; and ')}. No key was restored.`),
    { hint: `${remedy} To accept the loss, pass --allow-weaker.` },
  );
}

/** @throws HS-2947 for a file without keys, which a cluster that has lost its data saves, unless `--force` takes it. */
export function refuseEmpty({ name }: SnapshotInput, entries: number, { force }: ConsentFlags): void {
  if (entries > 0 || force === true) return;
  throw new HyperSyncError(
    codes.restoreNeedsConsent,
    `${name} holds no keys, or an application's initial state. Nothing was restored.`,
    {
      hint: "Name an earlier backup. To restore the empty state, pass --force. That deletes an application's whole state, and with --exact every key.",
    },
  );
}
