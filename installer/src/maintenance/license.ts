import { codes, HyperSyncError, isHyperSyncError } from '@hypersync/base';
import {
  endDates,
  licenseDates,
  licensee,
  licenseState,
  type License,
  type LicenseKeySet,
} from '@hypersync/entitlement';
import { parseTier, tierName } from '@hypersync/manifest';
import { parseSecret, readSecretFile } from '@hypersync/registry-client';
import { type Context } from '../context.ts';
import { compareSource } from '../desired/source.ts';
import { upgradeAdvice, verifyWithAdvice } from '../diagnosis/license-advice.ts';
import { warnIfUnlicensed } from '../diagnosis/saved-license.ts';
import { FREE_TIER, activeManifest } from '../installed.ts';
import type { Settings } from '../settings.ts';
import { describeReplacement, followLicense, type SuccessorSource } from '../sources/successors.ts';
import { requireInstallation } from './refresh.ts';
import {
  adoptLicense,
  describeWaiting,
  fetchSuccessors,
  followSaved,
  judgeLicenses,
  readSignedFacts,
  savedTerms,
  type SignedFacts,
  type Waiting,
} from './renewal.ts';

/** The flags of `hyper-install license`. */
type LicenseFlags = Readonly<Record<'replace' | 'force' | 'refresh', boolean>>;

/**
 * `hyper-install license`: shows the saved license, or replaces it with the one in the settings or with a successor.
 * Unless `refresh` is set, it uses only the signed metadata on this host. It changes no generation.
 */
export async function license(context: Context, flags: LicenseFlags): Promise<number> {
  const { settings, store } = context;
  requireInstallation(context);
  const token = flags.replace && settings.license !== null ? await readToken(settings.license) : null;
  if (flags.refresh) {
    await fetchSuccessors(context, token);
    // The host now refuses the metadata of the bundle that it has remembered, so the newer bundle takes its place.
    const { isChange, save } = compareSource(context);
    if (!isChange && save !== null) await store.write('license', save, { waitMs: settings.waitMs });
  }
  return update(context, token, flags);
}

async function update(context: Context, token: string | null, flags: LicenseFlags): Promise<number> {
  const { settings, store, report } = context;
  const known = await readSignedFacts(context);
  const [kept, before] = [store.readLicense(), savedTerms(context, known.keys)];
  const given =
    token === null
      ? null
      : { token, license: await verifyNew(token, known.keys, { ...flags, bundle: settings.offline }) };
  const line = given === null ? await followSaved(context, known) : await followLicense(context, given, known, kept);
  if (line === null) return show(context, known);
  const [first, ...successors] = line;
  const isGiven = first === given;
  if (given !== null && !isGiven) {
    const message = `${describeReplacement(given.license, first.license)} This host has already saved that one.`;
    report.progress({ event: 'note', message });
  }
  if (isGiven && before !== null && !flags.force) refuseOtherCustomer(first.license, before);
  const { usable, refused } = await judgeLicenses(context, isGiven ? line : successors, known);
  if (isGiven && usable === null && refused !== null) throw refused.reason;
  if (usable === null || !(isGiven || flags.refresh))
    return show(context, known, describeWaiting(context, first.license, { usable, refused }));

  const changed = usable.token !== kept;
  if (changed && (await adoptLicense(context, usable.token, { replaces: before?.serial ?? null })) !== 'saved')
    return update(context, token, flags);
  if (usable.token !== first.token)
    report.progress({ event: 'note', message: describeReplacement(first.license, usable.license) });
  for (const message of [...usable.warnings, ...replacementWarnings(context, usable.license, before)])
    report.progress({ event: 'warning', message });
  return print(
    context,
    known,
    usable.license,
    changed,
    describeWaiting(context, usable.license, { usable: null, refused }),
  );
}

/** Reads the license that the settings name. */
export async function readToken(given: NonNullable<Settings['license']>): Promise<string> {
  const secret = 'file' in given ? await readSecretFile(given.file) : parseSecret(given.text, given.source);
  return secret.reveal().trim();
}

async function show(context: Context, known: SignedFacts, waiting: Waiting | null = null): Promise<number> {
  const token = context.store.readLicense();
  if (token !== null) {
    const saved = await verifyWithAdvice(token, known.keys);
    await warnIfUnlicensed(context, known.tier);
    return print(context, known, saved, false, waiting);
  }
  if (known.tier === FREE_TIER) return print(context, known, null, false, null);
  throw new HyperSyncError(codes.notEntitled, `There is no saved license in ${context.store.root}.`);
}

async function verifyNew(
  token: string,
  keys: LicenseKeySet,
  { refresh, bundle }: { readonly refresh: boolean; readonly bundle: string | null },
): Promise<License> {
  try {
    return await verifyWithAdvice(token, keys);
  } catch (thrown) {
    if (!isHyperSyncError(thrown) || thrown.details['reason'] !== 'unknown-key') throw thrown;
    if (refresh && bundle === null) throw thrown;
    if (refresh) {
      throw new HyperSyncError(
        thrown.code,
        `The license is signed by a key that neither this host nor ${bundle} knows.`,
        {
          hint: 'Your vendor may have changed its key. Get a bundle that was made after the change, and pass it to --offline.',
          cause: thrown,
        },
      );
    }
    throw new HyperSyncError(thrown.code, 'The license is signed by a key that this host does not know.', {
      hint: 'Your vendor may have changed its key. Add --refresh to fetch the current keys, or --offline with a bundle that was made after the change.',
      cause: thrown,
    });
  }
}

function refuseOtherCustomer(renewed: License, before: License): void {
  if (renewed.customer === before.customer) return;
  const message = `License ${renewed.serial} is for ${licensee(renewed)}, but this installation is licensed to ${licensee(before)}.`;
  throw new HyperSyncError(codes.licenseOfOtherCustomer, message);
}

function replacementWarnings(context: Context, renewed: License, before: License | null): readonly string[] {
  const found: string[] = [];
  if (before !== null && renewed.nodes > 0 && (before.nodes === 0 || renewed.nodes < before.nodes)) {
    found.push(
      `this license lowers the node limit to ${renewed.nodes}. Running nodes keep the old limit, but a node of a larger cluster cannot be restarted.`,
    );
  }
  if (renewed.floor > (activeManifest(context)?.release ?? Infinity)) {
    found.push(
      `with this license, an upgrade or a repair needs a registry or bundle that has reached release ${renewed.floor}.`,
    );
  }
  return found;
}

function print(
  context: Context,
  known: SignedFacts,
  saved: License | null,
  changed: boolean,
  waiting: Waiting | null,
): number {
  const { store, report } = context;
  const head = { schemaVersion: 1, kind: 'installed-license', root: store.root, changed } as const;
  if (saved === null) {
    report.result({ ...head, license: null }, `There is no saved license, and ${tierName(known.tier)} needs none.`);
    return 0;
  }
  const { facts, lines } = describeLicense(context, known, saved, changed ? 'is saved. It covers' : 'covers');
  if (changed && saved.tier !== known.tier) lines.push(upgradeAdvice(context, saved));
  if (waiting === null) report.result({ ...head, license: facts }, lines.join('\n'));
  else {
    const { serial, tier, nodes } = waiting.license;
    const { message, hint } = waiting.problem;
    const successor = { serial, tier, nodes, nextStep: hint };
    report.result({ ...head, license: facts, successor }, [...lines, message, hint].join('\n'));
  }
  return 0;
}

/** Gives the terms of a license, for JSON and as text. `verb` links the license to its tier in the first sentence. */
export function describeLicense(context: Context, known: SuccessorSource, terms: License, verb: string) {
  const now = context.environment.clock.now();
  const { customer, serial, tier, nodes } = terms;
  const dates = endDates(terms);
  const state = licenseState(terms, now, known.latestSignedTime);
  const limit = nodes === 0 ? 'the node limit of the tier' : `a node limit of ${nodes}`;
  const lines = [`License ${serial} ${verb} ${tierName(parseTier(tier))}, with ${limit}.`, licenseDates(terms, now)];
  return { facts: { customer, serial, tier, nodes, state, ...dates }, lines };
}
