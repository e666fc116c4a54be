/** @file `hyper-install --init` and `--join`, which install and then run the runtime's command of that name. */
import { codes, decodeUserText, HyperSyncError, LIMITS, shellWord, toUtf8 } from '@hypersync/base';
import {
  DESCRIPTION,
  formatInvitation,
  IssuerClient,
  parseInvitation,
  whileIssuerRestarts,
  type Invitation,
} from '@hypersync/base/enrollment';
import { decode, record, text } from '@hypersync/base/shape';
import { parseTier, tierName, type TierId } from '@hypersync/manifest';
import { hasSetupDryRun } from '@hypersync/manifest/builds';
import { namesIn } from '@hypersync/store';
import type { Setup, Wanted } from '../command-line/request.ts';
import { install, type InstallFlags } from '../commands/install.ts';
import { verifyGeneration } from '../commands/verify.ts';
import type { Context } from '../context.ts';
import {
  choiceDifferences,
  installedRelease,
  localDifferences,
  noteUnusedLicense,
  type Difference,
} from '../desired/differences.ts';
import { reportUnchanged } from '../desired/satisfied.ts';
import { compareSource } from '../desired/source.ts';
import { readInputText } from '../input-file.ts';
import { activeManifest, installedTier } from '../installed.ts';
import type { Plan } from '../planning/plan.ts';
import { findLock } from '../releases/generation.ts';
import { withChanged, type Result } from '../report.ts';
import { findUnmetRequirements, refuseUnmet } from '../services/requirements.ts';
import { rootProblem, servicesRoot } from '../services/root.ts';
import { isSystemdRunning } from '../services/systemd.ts';
import { CONFIG_FOLDER, forMember, keepProxy, overridingSources, SOURCES_FILE } from './keep-sources.ts';

const RESULT = record<{ kind: string }>({ kind: text });
const ENROLLMENT = record<{ stage: string }>({ stage: text });

/** Brings the installation in line with the settings, and then runs `hypersync init` or `hypersync join`. */
export async function setUp(context: Context, flags: InstallFlags, setup: Setup): Promise<number> {
  const { environment, report, settings, store } = context;
  const invitation = setup.kind === 'join' ? await readInvitation(context, setup.file) : null;
  await refuseUnsuitableHost(context, `--${setup.kind}`);
  refuseOtherSource(context);

  const stage = enrollmentStage(context);
  const generation = store.state().current;
  const installed = await captureResult(forMember(context), (installing) => {
    const tier = installedTier(context);
    if (stage !== null && tier !== null) return updateMember(installing, flags, tier);
    return invitation === null ? install(installing, flags) : installForCluster(installing, flags, invitation);
  });
  const changed = (await keepProxy(context)) || installed.result['changed'] === true;
  const isDryRun = settings.isDryRun === true;
  if (isDryRun && !canPreview(context, generation)) {
    const enrolls = stage === null || stage === 'joining';
    const next = enrolls ? `hypersync ${setup.kind} would then run.` : 'This host is already set up.';
    report.result({ ...installed.result, changed: changed || enrolls }, `${installed.text}\n${next}`);
    return 0;
  }
  report.progress({ event: 'note', message: installed.text });

  const { exitCode, stdout } = await environment.runRuntime!({
    launcher: `${store.root}/bin/hypersync`,
    args: [
      ...(invitation === null ? ['init'] : ['join', '-']),
      ...setup.args,
      ...(isDryRun ? ['--dry-run'] : []),
      `--output=${report.form === 'text' ? 'text' : 'json'}`,
    ],
    input: invitation === null ? '' : formatInvitation(invitation),
    stderr: environment.stderr,
    signal: environment.interrupted,
  });
  const result = decode(toUtf8(stdout), RESULT) as Result | null;
  if (result !== null) (changed ? withChanged(report) : report).result(result, '');
  else if (report.form === 'text') environment.stdout.write(stdout);
  return exitCode;
}

/** Whether the runtime that is on the disk is the one that would set the host up, and has a dry run for that. */
function canPreview(context: Context, generationOnDisk: number | null): boolean {
  const manifest = context.store.state().current === generationOnDisk ? activeManifest(context) : null;
  return manifest !== null && hasSetupDryRun(manifest.runtime);
}

/** Saves a member's new license or source. Its cluster decides on the tier and the release, so those are refused. */
async function updateMember(context: Context, { yes, wanted = {} }: InstallFlags, installed: TierId): Promise<number> {
  const { settings } = context;
  const tier = settings.tier === null ? installed : parseTier(settings.tier);
  // Without its lock file, the host does not know which release to stay on.
  if (findLock(context) === null) await verifyGeneration(context, null);
  const differences = await localDifferences(context, tier, wanted);
  refuseChanges(differences, tier, wanted);
  // A newer bundle is no difference, but the updater needs it.
  if (differences.length === 0 && compareSource(context).save === null) {
    noteUnusedLicense(context, tier);
    return reportUnchanged(context);
  }
  return install({ ...context, settings: { ...settings, tier } }, { yes, wanted: installedRelease(context) });
}

/** @throws HS-1002 if a repeated command asks for another tier, release or channel than the host has. */
function refuseChanges(differences: readonly Difference[], tier: TierId, { release, channel }: Wanted): void {
  const values: Partial<Record<Difference, string | undefined>> = { tier, release, channel };
  const refused = differences.filter((what) => values[what] !== undefined);
  if (refused.length === 0) return;
  const command = ['hypersync', 'upgrade', ...refused.flatMap((what) => [`--${what}`, values[what]!])];
  const license = refused.includes('tier') && differences.includes('license') ? ' --license FILE' : '';
  const message = `This host is already set up with another ${refused.join(' and ')}. Nothing has changed.`;
  throw new HyperSyncError(codes.invalidUsage, message, {
    hint: `A cluster changes its members one at a time. On one member, run: sudo ${command.map(shellWord).join(' ')}${license}`,
  });
}

/** @throws HS-1002 if the command names a source that the member's upgrades would not use. */
function refuseOtherSource(context: Context): void {
  const keys = overridingSources(context).join(' and ');
  if (keys === '') return;
  const message = `This host’s upgrades would use another source, because ${SOURCES_FILE} sets ${keys}. Nothing has changed.`;
  throw new HyperSyncError(codes.invalidUsage, message, {
    hint: `Leave the source out of this command. To change the source, remove ${keys} from ${SOURCES_FILE}, or correct it there.`,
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

/** Returns how far this host's node has come in founding or joining a cluster, or null if the host has no node. */
function enrollmentStage({ environment: { fs } }: Context): string | null {
  const path = namesIn(fs, CONFIG_FOLDER)
    .filter((name) => fs.stat(`${CONFIG_FOLDER}/${name}`)?.kind === 'directory')
    .map((name) => `${CONFIG_FOLDER}/${name}/enrollment.json`)
    .find((file) => fs.stat(file) !== null);
  if (path === undefined) return null;
  // The runtime reports a damaged file.
  return decode(fs.readFile(path, LIMITS.configBytes), ENROLLMENT)?.stage ?? 'member';
}

/** Runs an installation and returns its result unprinted, because the command's one result is that of the runtime. */
async function captureResult(
  context: Context,
  run: (context: Context) => Promise<number>,
): Promise<{ readonly result: Result; readonly text: string }> {
  const captured = Promise.withResolvers<{ result: Result; text: string }>();
  const keep = (result: Result, lines: string): void => {
    const [first, ...others] = lines.split('\n');
    const saved = others.filter((line) => / is saved\b/.test(line));
    captured.resolve({ result, text: [first, ...saved].join('\n') });
  };
  await run({ ...context, report: { ...context.report, result: keep } });
  return captured.promise;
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
  const require = (plan: Plan): void => {
    const differing = choiceDifferences(flags.wanted ?? {}, plan).join(' and ');
    if (differing === '') return;
    const runs = `release ${plan.release}, and ${plan.pinned ? 'stays on it' : `follows the channel ${plan.channel}`}`;
    throw new HyperSyncError(codes.invalidUsage, `The cluster runs ${runs}. The settings name another ${differing}.`, {
      hint: `Correct the ${differing} in install.yaml or the environment, or leave it out. A joining host installs the release of its cluster.`,
    });
  };
  return install(
    { ...context, settings: { ...settings, tier, license, isReplacement: true } },
    { yes: flags.yes, wanted, require },
  );
}
