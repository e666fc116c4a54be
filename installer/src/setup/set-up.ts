/** @file `hyper-install --init` and `--join`, which install and then run the runtime's command of that name. */
import { codes, decodeUserText, HyperSyncError, LIMITS, toUtf8 } from '@hypersync/base';
import {
  DESCRIPTION,
  formatInvitation,
  IssuerClient,
  parseInvitation,
  whileIssuerRestarts,
  type Invitation,
} from '@hypersync/base/enrollment';
import { decode, record, text } from '@hypersync/base/shape';
import { parseTier, tierName } from '@hypersync/manifest';
import { namesIn } from '@hypersync/store';
import type { Setup } from '../command-line/request.ts';
import { install, type InstallFlags } from '../commands/install.ts';
import type { Context } from '../context.ts';
import { readInputText } from '../input-file.ts';
import { installedTier } from '../installed.ts';
import { readToken } from '../maintenance/license.ts';
import { readChoice } from '../releases/choice.ts';
import { findLock, findReleaseName } from '../releases/generation.ts';
import type { Result } from '../report.ts';
import { findUnmetRequirements, refuseUnmet } from '../services/requirements.ts';
import { rootProblem, servicesRoot } from '../services/root.ts';
import { isSystemdRunning } from '../services/systemd.ts';
import { CONFIG_FOLDER, keepSources, overridingSources, SOURCES_FILE } from './keep-sources.ts';

const RESULT = record<{ kind: string }>({ kind: text });

/** Installs a release unless the host is already set up, and then runs `hypersync init` or `hypersync join`. */
export async function setUp(context: Context, flags: InstallFlags, setup: Setup): Promise<number> {
  const { environment, report, store } = context;
  const invitation = setup.kind === 'join' ? await readInvitation(context, setup.file) : null;
  await refuseUnsuitableHost(context, `--${setup.kind}`);

  // The cluster decides when a member's host is upgraded, so a repeated command installs nothing.
  if (isEnrolled(context) && installedTier(context) !== null) {
    await refuseChanges(context, flags);
    refuseOtherSource(context);
    report.progress({ event: 'note', message: 'This host is already set up, so its installation stays as it is.' });
  } else {
    const installing = withResultAsNote(context);
    await (invitation === null ? install(installing, flags) : installForCluster(installing, flags, invitation));
  }
  await keepSources(context);

  const { exitCode, stdout } = await environment.runRuntime!({
    launcher: `${store.root}/bin/hypersync`,
    args: [
      ...(invitation === null ? ['init'] : ['join', '-']),
      ...setup.args,
      `--output=${report.form === 'text' ? 'text' : 'json'}`,
    ],
    input: invitation === null ? '' : formatInvitation(invitation),
    stderr: environment.stderr,
    signal: environment.interrupted,
  });
  const result = decode(toUtf8(stdout), RESULT);
  if (result !== null) report.result(result as Result, '');
  else if (report.form === 'text') environment.stdout.write(stdout);
  return exitCode;
}

/** @throws HS-1002 if a repeated command asks for another installation than the one that the host has. */
async function refuseChanges(context: Context, { wanted = {} }: InstallFlags): Promise<void> {
  const { settings, store } = context;
  const { release, channel } = wanted;
  const lock = findLock(context);
  const labels = lock === null ? [] : [String(lock.manifest.release), await findReleaseName(context, lock)];
  const differing = [
    settings.tier !== null && parseTier(settings.tier) !== installedTier(context) && 'tier',
    settings.license !== null && (await readToken(settings.license)) !== store.readLicense() && 'license',
    release !== undefined && !labels.includes(release) && 'release',
    channel !== undefined && channel !== readChoice(context).channel && 'channel',
  ].filter((what) => what !== false);
  if (differing.length === 0) return;
  const message = `This host is already set up with another ${differing.join(' and ')}. Nothing has changed.`;
  throw new HyperSyncError(codes.invalidUsage, message, {
    hint: 'Leave that out of this command. To replace the license, run hyper-install license FILE. To change the release or the channel, run hypersync upgrade start, and for the tier, run hyper-install --tier TIER on each host.',
  });
}

/** @throws HS-1002 if a repeated command names a source that neither it nor a later upgrade would use. */
function refuseOtherSource(context: Context): void {
  const keys = overridingSources(context).join(' and ');
  if (keys === '') return;
  const message = `This host is already set up with another source: ${SOURCES_FILE} sets ${keys}. Nothing has changed.`;
  throw new HyperSyncError(codes.invalidUsage, message, {
    hint: `Leave the source out of this command. To change the source of upgrades, edit ${SOURCES_FILE}.`,
  });
}

async function readInvitation({ environment }: Context, file: string): Promise<Invitation> {
  if (/^hsi1\.[\w-]{20}/.test(file))
    throw new HyperSyncError(codes.invalidUsage, 'An invitation is a secret, and other users can see arguments.', {
      hint: 'Put it in a file, or pass --join - and send it on standard input.',
    });
  if (file !== '-') {
    const path = file.startsWith('/') ? file : `${environment.cwd}/${file}`;
    return parseInvitation(readInputText(environment, path, LIMITS.keyFileBytes), file);
  }
  const source = 'Standard input';
  return parseInvitation(decodeUserText(await environment.readStdin!(LIMITS.keyFileBytes), source), source);
}

async function refuseUnsuitableHost(context: Context, flag: string): Promise<void> {
  // The runtime looks up the services' users with getent.
  const lacks = [...(await findUnmetRequirements(context, ['getent']))];
  if (!isSystemdRunning(context))
    lacks.push({
      problem: `${flag} needs systemd, which does not run on this host.`,
      remedy: `Without systemd, install without ${flag}, and use hypersync certs and hypersync serve.`,
    });
  // Scripts know an unusable root by the code that `services install` has for it.
  refuseUnmet(rootProblem(servicesRoot(context)) === null ? codes.hostNotReady : codes.servicesRefused, lacks);
}

function isEnrolled({ environment: { fs } }: Context): boolean {
  return namesIn(fs, CONFIG_FOLDER).some(
    (name) =>
      fs.stat(`${CONFIG_FOLDER}/${name}`)?.kind === 'directory' &&
      fs.stat(`${CONFIG_FOLDER}/${name}/enrollment.json`) !== null,
  );
}

/**
 * Returns a context that prints the installation's result as a note, because the command's one result is that of the
 * runtime.
 */
function withResultAsNote(context: Context): Context {
  const { report } = context;
  const result = (_: Result, lines: string): void => report.progress({ event: 'note', message: lines.split('\n')[0]! });
  return { ...context, report: { ...report, result } };
}

/**
 * Installs the tier and release that the inviting cluster runs. The cluster can only choose among the vendor's
 * releases. It cannot change the registry or the trust anchor.
 */
async function installForCluster(context: Context, flags: InstallFlags, invitation: Invitation): Promise<number> {
  const { environment, settings, store } = context;
  const cluster = await whileIssuerRestarts(environment.interrupted, async () => {
    const issuer = await IssuerClient.pinned(invitation.issuer, invitation.authority, environment.interrupted);
    return issuer.post('/v1/describe', { id: invitation.id, secret: invitation.secret }, DESCRIPTION);
  });
  const tier = parseTier(cluster.tier);
  if (settings.tier !== null && parseTier(settings.tier) !== tier)
    throw new HyperSyncError(codes.invalidUsage, `The cluster runs ${tierName(tier)}, not the tier that was given.`, {
      hint: 'Leave out --tier. A joining host installs the tier of its cluster.',
    });

  const hasOwn = settings.license !== null || (installedTier(context) === tier && store.readLicense() !== null);
  const license =
    hasOwn || cluster.license === null ? settings.license : { text: cluster.license, source: 'the cluster' };
  const wanted = {
    release: String(cluster.release),
    ...(cluster.channel !== null && { channel: cluster.channel }),
    isAsked: true,
  };
  return install(
    { ...context, settings: { ...settings, tier, license, isReplacement: true } },
    { yes: flags.yes, wanted },
  );
}
