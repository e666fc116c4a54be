/** @file Matches typed names with customers. Hosts compare names exactly, so a stored spelling never changes. */
import { codes, HyperSyncError } from '@hypersync/base';
import type { Workspace } from '../workspace.ts';
import { readRecords, requireRecords } from './records.ts';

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
  const visible = name
    .replace(/\p{White_Space}/gu, ' ')
    .replace(INVISIBLE, '')
    .replace(JOINER_RUN, '$1');
  return visible.replace(/ +/g, ' ').trim().normalize('NFC');
}

/** Returns the customer name for a new license: an existing customer's stored spelling, or else the cleaned name. */
export function nameForLicense(workspace: Workspace, name: string): string {
  const known = knownNames(workspace);
  const existing = known.includes(name) ? name : spellingsOf(known, name).at(-1);
  if (existing !== undefined) return existing;

  const similar = findSimilar(known, name);
  if (similar !== undefined) {
    const detail = `${quote(name)} is a new customer, although it differs from ${quote(similar)} only by case or spacing`;
    workspace.onProgress({ step: 'warning:', detail });
  }
  return cleanName(name);
}

/**
 * Returns the names of customers as their licenses spell them. Releases up to 0.3.0 may have stored several spellings
 * of one name, and all are returned.
 * @throws HS-1715 if a name has no license, or HS-1750 if the records are missing.
 */
export function resolveCustomers(workspace: Workspace, names: readonly string[]): readonly string[] {
  if (names.length === 0) return [];
  requireRecords(workspace);
  const known = knownNames(workspace);
  const resolved = names.flatMap((name) => {
    const spellings = spellingsOf(known, name);
    if (spellings.length > 0) return spellings;
    const similar = findSimilar(known, name);
    const hint =
      similar === undefined
        ? 'Spell the name as hyper-publish license list prints it.'
        : `Did you mean ${quote(similar)}? It differs only by case or spacing.`;
    throw new HyperSyncError(codes.licenseNotFound, `No license was issued to ${quote(name)}.`, { hint });
  });
  return [...new Set(resolved)];
}

function knownNames(workspace: Workspace): readonly string[] {
  return readRecords(workspace).map(({ terms }) => terms.customer);
}

function spellingsOf(known: readonly string[], name: string): readonly string[] {
  return known.filter((other) => identityOf(other) === identityOf(name));
}

function findSimilar(known: readonly string[], name: string): string | undefined {
  const fold = (text: string): string => identityOf(text).replaceAll(' ', '').toUpperCase();
  return known.find((other) => fold(other) === fold(name));
}

function identityOf(name: string): string {
  return cleanName(name.normalize('NFKC').replace(JOINERS, ''));
}

function quote(name: string): string {
  return JSON.stringify(cleanName(name).slice(0, 200));
}
