/** @file Matches typed IDs and names with customers. Hosts compare IDs exactly, so a stored ID never changes. */
import { codes, HyperSyncError } from '@hypersync/base';
import type { Workspace } from '../workspace.ts';
import { withLedger } from './ledger.ts';
import { listLicenses, type IssuedLicense } from './list.ts';
import { requireRecords } from './records.ts';

/** A customer. The ID is the `sub` claim of its licenses. */
export interface Customer {
  readonly id: string;
  readonly name: string;
}

/** Matches a name that is already clean. Most are, and cleaning thousands of names takes time. */
const PLAIN = /^[!-~]+(?: [!-~]+)*$/;
const INVISIBLE = /(?!\p{Join_Control})[\p{Cc}\p{Cf}\p{Default_Ignorable_Code_Point}]/gu;
const JOINERS = /\p{Join_Control}+/gu;

/** The ISO 15924 codes of the cursive and Brahmic scripts, in which a zero-width joiner or non-joiner is spelling. */
const JOINING_SCRIPTS = 'Arab Syrc Nkoo Mong Adlm Deva Beng Guru Gujr Orya Taml Telu Knda Mlym Sinh Tibt Mymr Khmr';
const IN_JOINING_SCRIPT = JOINING_SCRIPTS.split(' ').map((script) => `\\p{Script_Extensions=${script}}`);
const JOINING_LETTER = `(?=[\\p{L}\\p{M}])[${IN_JOINING_SCRIPT.join('')}]`;
/** Matches a run of joiners, and captures its first one if it stands between two such letters. */
const JOINER_RUN = new RegExp(
  `(?<=${JOINING_LETTER})(\\p{Join_Control})\\p{Join_Control}*(?=${JOINING_LETTER})|${JOINERS.source}`,
  'gu',
);

/** Returns a name in NFC, with single plain spaces and no invisible characters but the joiners of its spelling. */
export function cleanName(name: string): string {
  if (PLAIN.test(name)) return name;
  const visible = name
    .replace(/\p{White_Space}/gu, ' ')
    .replace(INVISIBLE, '')
    .replace(JOINER_RUN, '$1');
  return visible.replace(/ +/g, ' ').trim().normalize('NFC');
}

/** Returns a customer's name, followed by the ID if that differs. */
export function customerLabel({ id, name }: Customer): string {
  return name === id ? cleanName(id) : `${cleanName(name)} (${cleanName(id)})`;
}

/**
 * Returns the customer of a new license: the one with this ID or name, or else a new customer with this ID.
 * @throws HS-1002 if `name` is another customer's, or differs from an existing customer's present name.
 */
export function customerForLicense(
  workspace: Workspace,
  all: readonly IssuedLicense[],
  { customer: typed, name }: { readonly customer: string; readonly name?: string | undefined },
): Customer {
  const known = customersIn(all);
  const matches = matching(known, typed);
  const existing = matches.find(({ id }) => id === typed) ?? matches.at(-1);
  if (existing !== undefined) {
    if (name === undefined || fold(name) === fold(existing.name)) return existing;
    throw new HyperSyncError(
      codes.invalidUsage,
      `The customer ${quote(existing.id)} is named ${quote(existing.name)}.`,
      {
        hint: 'Leave out --name, or first change the name with hyper-publish license rename.',
      },
    );
  }

  const similar = findSimilar(known, typed);
  if (similar !== undefined) {
    const detail = `${quote(typed)} is a new customer, although it differs from ${quote(similar)} only by spacing`;
    workspace.onProgress({ step: 'warning:', detail });
  }
  if (name !== undefined) checkNewName(known, name);
  return { id: cleanName(typed), name: cleanName(name ?? typed) };
}

/**
 * Changes a customer's name. Its ID stays, and so do its licenses, reports and places in rollouts.
 * @throws HS-1715 if there is no such customer, or HS-1002 if the name is another customer's.
 */
export function renameCustomer(
  workspace: Workspace,
  typed: string,
  newName: string,
): Promise<Customer & { readonly changed: boolean }> {
  return withLedger(workspace, async (ledger) => {
    const ids = customerIds(ledger.all, typed);
    const name = cleanName(newName);
    const known = customersIn(ledger.all);
    checkNewName(
      known.filter(({ id }) => !ids.includes(id)),
      name,
    );
    const changed = known.some((one) => ids.includes(one.id) && one.name !== name);
    if (changed) await ledger.rename(ids, name);
    return { id: ids.at(-1) ?? typed, name, changed };
  });
}

/**
 * Returns the IDs of the customers with these IDs or names.
 * @throws HS-1750 if the records are missing, or an error of {@link customerIds}.
 */
export function resolveCustomers(workspace: Workspace, names: readonly string[]): readonly string[] {
  if (names.length === 0) return [];
  requireRecords(workspace);
  const all = listLicenses(workspace);
  return [...new Set(names.flatMap((name) => customerIds(all, name)))];
}

/**
 * Returns a customer's ID. Releases up to 0.3.0 may have stored several spellings of one, and all are returned.
 * @throws HS-1715 if no customer has this ID or name, or HS-1752 if several do.
 */
export function customerIds(all: readonly IssuedLicense[], typed: string): readonly string[] {
  const known = customersIn(all);
  const matches = matching(known, typed);
  if (matches.length > 0) return matches.map(({ id }) => id);
  const similar = findSimilar(known, typed);
  const hint =
    similar === undefined
      ? 'Give the ID or the name that hyper-publish license list prints.'
      : `Did you mean ${quote(similar)}? It differs only by spacing.`;
  throw new HyperSyncError(codes.licenseNotFound, `No license was issued to ${quote(typed)}.`, { hint });
}

function customersIn(all: readonly IssuedLicense[]): readonly Customer[] {
  const names = new Map<string, string>();
  for (const { terms, name } of all) names.set(terms.customer, name);
  return Array.from(names, ([id, name]) => ({ id, name }));
}

/** Case matters only between customers of releases up to 0.5.0, whose IDs may differ by nothing else. */
function matching(known: readonly Customer[], typed: string): readonly Customer[] {
  const folded = fold(typed);
  const matches = known.filter(({ id, name }) => fold(id) === folded || (name !== id && fold(name) === folded));
  const exact = matches.filter(({ id }) => identityOf(id) === identityOf(typed));
  if (exact.length > 0) return exact;
  if (new Set(matches.map(({ id }) => identityOf(id))).size <= 1) return matches;
  const listed = matches.map(({ id }) => quote(id)).join(', ');
  throw new HyperSyncError(codes.licenseAmbiguous, `${quote(typed)} matches several customers: ${listed}.`, {
    hint: 'Give the ID exactly as it is spelled here.',
  });
}

function checkNewName(others: readonly Customer[], name: string): void {
  const { length } = cleanName(name);
  if (length === 0 || length > 200)
    throw new HyperSyncError(codes.invalidUsage, 'The name of a customer must have 1 to 200 characters.');
  const folded = fold(name);
  const owner = others.find((other) => fold(other.id) === folded || fold(other.name) === folded);
  if (owner === undefined) return;
  throw new HyperSyncError(codes.invalidUsage, `${quote(name)} already stands for the customer ${quote(owner.id)}.`, {
    hint: 'Choose a name that tells the two apart, or use the ID of that customer.',
  });
}

function findSimilar(known: readonly Customer[], typed: string): string | undefined {
  const squeeze = (text: string): string => fold(text).replaceAll(' ', '');
  const wanted = squeeze(typed);
  return known.find(({ id, name }) => squeeze(name) === wanted || (id !== name && squeeze(id) === wanted))?.name;
}

function fold(name: string): string {
  return identityOf(name).toUpperCase();
}

function identityOf(name: string): string {
  return PLAIN.test(name) ? name : cleanName(name.normalize('NFKC').replace(JOINERS, ''));
}

function quote(name: string): string {
  return JSON.stringify(cleanName(name).slice(0, 200));
}
