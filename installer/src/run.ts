import { codes, errorFrom, HyperSyncError, isHyperSyncError, type ErrorCode } from '@hypersync/base';
import { adaptInstallerAdvice } from '@hypersync/base/steps';
import { openStore, readError } from '@hypersync/store';
import { withSettings } from './command-line/releases.ts';
import type { Context } from './context.ts';
import { withRememberedSource } from './desired/source.ts';
import type { InstallerEnvironment } from './environment.ts';
import { repairInstallation } from './launchers.ts';
import { readCommandLine, type CommandLine, type Request } from './program.ts';
import { withRepairHint } from './diagnosis/repair-hint.ts';
import { createReporter, withChanged } from './report.ts';
import { hasConsentFile } from './reports/consent-file.ts';
import type { FinishWatch } from './reports/watch.ts';
import { hasServices, hasUnitsOf } from './services/record.ts';
import { resolveSettings, type OutputForm } from './settings.ts';
import { completeCommands } from './suggest.ts';

/** Runs the installer and resolves to its exit code. It never rejects. */
export async function runInstaller(environment: InstallerEnvironment): Promise<number> {
  const line = readCommandLine(environment.argv, environment.stdout, environment.stderr);
  return typeof line === 'number' ? line : runCommand(environment, line);
}

/** Like {@link runInstaller}, for a command line that is already parsed. */
export async function runCommand(environment: InstallerEnvironment, line: CommandLine): Promise<number> {
  const attempt: { release: number | null } = { release: null };
  let finishWatch: FinishWatch | null = null;
  let errorCode: ErrorCode | null = null;
  try {
    const { request, verbose } = line;
    if (request.command === 'completion') {
      // Shells run this at startup, so it must not depend on valid settings.
      const report = createReporter(environment, formOf(environment, line), verbose);
      return (await import('./commands/completion.ts')).completion(report, request.program, request.shell);
    }
    refuseUnsupportedPlatform(environment, request);
    const context = { ...(await contextOf(environment, line)), attempt };
    if (environment.machine.isForDevelopment === true && request.command === 'install')
      context.report.progress({ event: 'warning', message: FOR_DEVELOPMENT });
    finishWatch = await watchForReport(request, context);
    return await runInInstallation(request, context);
  } catch (thrown) {
    const error = fail(environment, thrown, line);
    errorCode = error.code;
    return error.exitCode;
  } finally {
    // The result or the error has been printed, and the installation's lock is free.
    await finishWatch?.(attempt.release, errorCode);
  }
}

/** The commands that work with an installation. */
type InstallationRequest = Exclude<Request, { readonly command: 'completion' }>;

const FOR_DEVELOPMENT = 'HyperSync supports macOS for development only. Run production clusters on Linux.';

const INSTALLING: ReadonlySet<Request['command']> = new Set(['install', 'apply', 'upgrade']);
const SWITCHING: ReadonlySet<Request['command']> = new Set([...INSTALLING, 'rollback', 'gc', 'uninstall']);
const REPAIRING: ReadonlySet<Request['command']> = new Set([...INSTALLING, 'rollback', 'gc', 'validate']);

/** Refuses to plan or install on an unsupported platform. Making a bundle for another host works anywhere. */
function refuseUnsupportedPlatform({ machine }: InstallerEnvironment, { command }: Request): void {
  const platform = machine.unsupportedPlatform ?? null;
  if (platform === null || !(INSTALLING.has(command) || command === 'plan' || command === 'doctor')) return;
  throw new HyperSyncError(
    codes.unsupportedPlatform,
    `HyperSync needs Linux on x64 or arm64 with glibc, but this is ${platform}.`,
  );
}

/** Returns null unless the command can change the release or the license, and the operator has opted in to reports. */
async function watchForReport(request: Request, context: Context): Promise<FinishWatch | null> {
  const { command } = request;
  const changesLicense = command === 'deferred' && request.changesLicense === true;
  if (!(INSTALLING.has(command) || command === 'rollback' || changesLicense) || !hasConsentFile(context)) return null;
  return (await import('./reports/watch.ts')).watchCommand(context, command === 'rollback');
}

async function runInInstallation(request: InstallationRequest, given: Context): Promise<number> {
  let context = given;
  if (SWITCHING.has(request.command) && context.environment.fs.stat(`${context.store.root}/updaters`) !== null)
    (await import('./updater/journal.ts')).refuseDuringUpgrade(context);
  if (REPAIRING.has(request.command) && ((await repairInstallation(context)) || hasOldUnits(context)))
    context = { ...context, report: withChanged(context.report) };
  let hasSucceeded = false;
  try {
    const exitCode = await dispatch(withWantedRelease(request, context), context);
    hasSucceeded = exitCode === 0;
    return exitCode;
  } catch (thrown) {
    const chosen = chosenGeneration(request);
    throw withCompleteHint(context, withRepairHint(context, thrown, chosen === null ? null : Number(chosen)));
  } finally {
    // A failed command may have switched generations too, or have recovered from one that was interrupted.
    if (REPAIRING.has(request.command) && hasServices(context)) {
      const { followActiveGeneration } = await import('./services/follow.ts');
      await followActiveGeneration(context, hasSucceeded && SWITCHING.has(request.command));
    }
  }
}

/** Whether the command will end by correcting the host's units. */
function hasOldUnits(context: Context): boolean {
  if (!context.environment.machine.isAdministrator || !hasServices(context)) return false;
  const { current } = context.store.state();
  return current !== null && !hasUnitsOf(context, current);
}

/** Returns the generation that the operator has named on the command line, if any. */
function chosenGeneration(request: InstallationRequest): string | null {
  if (request.command === 'verify') return request.generation;
  return request.command === 'rollback' ? request.to : null;
}

function withCompleteHint(context: Context, thrown: unknown): unknown {
  if (!isHyperSyncError(thrown)) return thrown;
  const { code, message, details, cause, stack } = thrown;
  const hint = completeCommands(context, adaptInstallerAdvice(thrown.hint));
  return Object.assign(new HyperSyncError(code, message, { hint, details, cause }), { stack });
}

/** Prints a command's failure, and returns it as an error with a code. */
function fail(environment: InstallerEnvironment, thrown: unknown, line: CommandLine): HyperSyncError {
  const error = environment.interrupted.aborted ? interruption(thrown) : readError(thrown, 'Reading from disk');
  createReporter(environment, formOf(environment, line), line.verbose).error(error);
  return error;
}

/** Reports any failure of an interrupted command as the interruption. */
function interruption(thrown: unknown): HyperSyncError {
  const error = errorFrom(thrown);
  if (error.code === codes.interrupted) return error;
  return new HyperSyncError(
    codes.interrupted,
    `The command was interrupted. The active generation has not changed. (${error.message})`,
    {
      cause: thrown,
    },
  );
}

/** Determines the output format without resolving the settings, which may be what failed. */
function formOf({ env }: InstallerEnvironment, { flags }: CommandLine): OutputForm {
  const word = flags['output'] ?? env['HYPERSYNC_OUTPUT'];
  return word === 'json' || word === 'ndjson' ? word : 'text';
}

async function contextOf(real: InstallerEnvironment, { request, flags, verbose }: CommandLine): Promise<Context> {
  const name = request.command === 'deferred' ? request.name : request.command;
  const usesBundle = name !== 'bundle' && name !== 'reports';
  const settings = withRememberedSource(real, await resolveSettings(real, flags), { usesBundle });
  const dry = settings.isDryRun === true ? await import('./desired/dry-run.ts') : null;
  const environment = dry?.withoutEffects(real) ?? real;
  const plain = createReporter(environment, settings.output, verbose);
  const report = dry?.markedAsDryRun(plain) ?? plain;
  const { fs, clock, locks } = environment;
  const store = openStore({
    root: settings.root,
    fs,
    clock,
    ...(locks === undefined ? {} : { locks }),
    onEvent: (event) => {
      if (event.event === 'healed') report.progress({ event: 'note', message: `recovered: ${event.what}` });
    },
  });
  return { environment, settings, report, store };
}

/** Gives a command that selects a release the one of the settings. A saved plan has its own. */
function withWantedRelease(request: InstallationRequest, { settings }: Context): InstallationRequest {
  if (!('wanted' in request) || (request.command === 'apply' && request.file !== null)) return request;
  return { ...request, wanted: withSettings(request.wanted, settings) };
}

async function dispatch(request: InstallationRequest, context: Context): Promise<number> {
  switch (request.command) {
    case 'install':
      if (request.setup !== undefined)
        return (await import('./setup/set-up.ts')).setUp(context, request, request.setup);
      return (await import('./commands/install.ts')).install(context, request);
    case 'plan':
      return (await import('./commands/install.ts')).plan(context, { ...request, out: absolute(context, request.out) });
    case 'apply': {
      const { applySaved, install } = await import('./commands/install.ts');
      const file = absolute(context, request.file);
      return file === null ? install(context, request) : applySaved(context, file, request);
    }
    case 'upgrade':
      return (await import('./commands/install.ts')).upgrade(context, request);
    case 'rollback': {
      const { generationNumber } = await import('./commands/verify.ts');
      const { rollback } = await import('./commands/rollback.ts');
      return rollback(context, request.to === null ? null : generationNumber(request.to), request.yes);
    }
    case 'verify': {
      const { generationNumber, verify } = await import('./commands/verify.ts');
      return verify(context, request.generation === null ? null : generationNumber(request.generation));
    }
    case 'validate':
      return (await import('./commands/verify.ts')).validate(context);
    case 'generations':
      return (await import('./commands/generations.ts')).generations(context);
    case 'gc': {
      const { collectGarbage } = await import('./commands/generations.ts');
      return collectGarbage(context, keepCount(request.keep));
    }
    case 'bundle':
      return (await import('./commands/bundle.ts')).bundle(context, absolute(context, request.out), request.wanted);
    case 'status':
      return (await import('./commands/status.ts')).status(context);
    case 'uninstall':
      return (await import('./commands/uninstall.ts')).uninstall(context, request);
    case 'deferred':
      return request.run(context);
    case 'doctor':
      return (await import('./commands/doctor.ts')).doctor(context);
  }
}

function absolute({ environment }: Context, path: string | null): string | null {
  return path === null || path.startsWith('/') ? path : `${environment.cwd}/${path}`;
}

function keepCount(text: string): number {
  if (/^\d{1,6}$/.test(text)) return Number(text);
  throw new HyperSyncError(
    codes.invalidUsage,
    `--keep ${JSON.stringify(text.slice(0, 40))} is not a number of generations.`,
  );
}
