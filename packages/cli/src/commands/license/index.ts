/** @file The commands that show and replace the license of the cluster. */
import { setTimeout as delay } from 'node:timers/promises';
import type { LicenseStatus, LicenseSummary, MemberLicense } from '@hypersync/api/rest';
import { codes, HyperSyncError, LIMITS, readUserText, tokenIn } from '@hypersync/base';
import { tierName, type TierId } from '@hypersync/manifest';
import { absolute, usageError, type Context } from '../../context.ts';
import { authorizersOf, type AuthorizerFlags } from '../../remote/authorizers.ts';
import { remoteOf, type NodeFlags } from '../../remote/endpoints.ts';
import type { Remote } from '../../remote/remote.ts';
import { plain, quotedList, table } from '../../report.ts';
import { licenseLines } from './notices.ts';

export interface LicenseFlags extends AuthorizerFlags {
  readonly force?: boolean | undefined;
}

const IF_REVOKED =
  'If their old license is revoked, they cannot start, so first run hyper-install license FILE on their hosts.';
const POLL_MS = 250;
/** The members that are up take a license within seconds. An updater may first have to wait for a command to end. */
const MAX_POLLS = 120;

/** Reads the token in a license file. */
export function readLicenseFile({ environment }: Context, file: string): string {
  const token = tokenIn(readUserText(absolute(environment, file), LIMITS.licenseBytes));
  if (token === '') throw usageError(`The license file ${file} is empty.`);
  return token;
}

/** Shows the license of each member. */
export async function showLicense(context: Context, flags: NodeFlags): Promise<number> {
  return print(context, await remoteOf(context, flags).call('getLicense'), false, []);
}

/** Gives the cluster a license, and waits until the members that are up use it. */
export async function setLicense(context: Context, flags: LicenseFlags, file: string): Promise<number> {
  const body = { license: readLicenseFile(context, file), dryRun: flags.dryRun === true };
  const { status, license, changed } = await giveLicense(context, flags, file, body);
  const name = `license ${license.serial}`;
  if (!changed) return print(context, status, false, [`The cluster already has ${name}.`]);
  if (body.dryRun) return print(context, status, true, [`The cluster would take ${name}: ${termsText(license)}.`]);
  const absent = status.members.filter(({ isReachable }) => !isReachable).map(({ id }) => id);
  // What the absent members last reported needs no step of the operator any more.
  const notices = status.notices.filter(({ member, state }) => state !== 'differs' && !absent.includes(member));
  return print(context, { ...status, notices }, true, [
    `The cluster has ${name}.`,
    ...(absent.length === 0
      ? []
      : [`These members are down, and take it when they return: ${quotedList(absent)}.`, IF_REVOKED]),
  ]);
}

/** @throws HS-2805 if the cluster refuses the license, or HS-2806 if a member that is up does not take it. */
export async function giveLicense(
  context: Context,
  flags: LicenseFlags,
  file: string,
  body: { readonly license: string; readonly dryRun: boolean },
): Promise<{ readonly status: LicenseStatus; readonly license: LicenseSummary; readonly changed: boolean }> {
  const { force } = flags;
  const remotes = await authorizersOf(context, flags, { words: ['license', 'set', file], flags: { force } });
  const answers = await Promise.all(remotes.map((remote) => remote.call('setLicense', { body: { ...body, force } })));
  const [{ license }, remote] = [answers[0]!, remotes[0]!];
  const isWaiting = !body.dryRun && flags.partial !== true;
  const status = await (isWaiting ? awaitLicense(context, remote, license.serial) : remote.call('getLicense'));
  return { status, license, changed: answers.some(({ changed }) => changed) };
}

async function awaitLicense({ environment }: Context, remote: Remote, serial: string): Promise<LicenseStatus> {
  for (let polls = 0; ; polls++) {
    const status = await remote.call('getLicense');
    const late = status.members.filter((one) => one.isReachable && (one.license?.serial !== serial || one.isSaving));
    if (late.length === 0) return status;
    if (polls >= MAX_POLLS || late.some(({ problem }) => problem !== null))
      throw new HyperSyncError(codes.licenseNotSpread, late.map((member) => lateText(member, serial)).join(' '));
    await delay(POLL_MS, undefined, { signal: environment.interrupted });
  }
}

function lateText({ id, license, problem }: MemberLicense, serial: string): string {
  if (license?.serial === serial) return `Node "${id}" uses license ${serial}, but its updater has not saved it.`;
  const why = license === null ? 'Its release may be too old for that; see hypersync upgrade plan.' : '';
  return `Node "${id}" has not taken license ${serial}. ${problem ?? why}`.trim();
}

function print({ report }: Context, status: LicenseStatus, changed: boolean, head: readonly string[]): number {
  const rows = status.members.map(({ id, license, isReachable }) => [
    id,
    license?.serial ?? 'none',
    license === null ? '' : termsText(license),
    isReachable ? '' : 'unreachable',
  ]);
  const members = table([['member', 'license', 'terms', ''], ...rows].map((row) => row.map(plain)));
  const text = [...head.map(plain), members, ...licenseLines(status.notices, report.style)].join('\n');
  report.result({ schemaVersion: 1, kind: 'cluster-license', changed, ...status }, text);
  return 0;
}

function termsText({ name, tier, nodes, expires }: LicenseSummary): string {
  const limit = nodes === 0 ? '' : `, ${nodes} nodes`;
  return `${name}, ${tierName(tier as TierId)}${limit}, ${expires === null ? 'no end' : `until ${expires.slice(0, 10)}`}`;
}
