import { codes, HyperSyncError, type ErrorCode } from '@hypersync/base';
import { interfaceAccepts, type PluginEntry, type TierManifest } from '@hypersync/manifest';
import { ownNodePath } from '@hypersync/store';
import type { Context } from '../context.ts';
import { size } from '../report.ts';

/** The result of one preflight check. */
export interface Check {
  readonly id: 'node' | 'disk' | 'memory' | 'cores' | 'clock' | 'interface';
  readonly status: 'pass' | 'warn' | 'fail';
  readonly message: string;
  /** Set if `status` is `fail`. */
  readonly code: ErrorCode | null;
}

/** Allowed skew between this clock and the vendor's. License checks use the same value. */
const CLOCK_TOLERANCE_MS = 5 * 60_000;
/** Disk space reserved for lock files, metadata and directories. */
const OVERHEAD_BYTES = 8 * 1024 * 1024;

/** Checks that this machine can run a release. `facts.neededBytes` is the amount that the plan will write. */
export function preflight(
  { environment, settings }: Pick<Context, 'environment' | 'settings'>,
  manifest: TierManifest,
  facts: { readonly neededBytes: number; readonly latestSignedTime: number },
): readonly Check[] {
  const { machine } = environment;
  return [
    nodeCheck(machine.node, manifest.runtime.node),
    ...interfaceChecks(manifest),
    clockCheck(environment.clock.now(), facts.latestSignedTime),
    diskCheck(
      environment.fs,
      settings.root,
      facts.neededBytes + nodeBytes(environment, settings.root) + OVERHEAD_BYTES,
    ),
    profileCheck('memory', machine.memoryBytes, manifest.plugins, (one) => one.profile.memoryBytes, size),
    profileCheck('cores', machine.cores, manifest.plugins, (one) => one.profile.cpuCores, String),
  ];
}

/** Returns the space needed to copy the installer's own Node.js binary into the installation, or 0. */
function nodeBytes({ fs, bringsNode = false, nodePath }: Context['environment'], root: string): number {
  const [brought, kept] = [fs.stat(nodePath), fs.stat(ownNodePath(root))];
  return bringsNode && brought?.size !== kept?.size ? (brought?.size ?? 0) : 0;
}

/** Throws the first failed check as an error. */
export function throwFirstFailure(checks: readonly Check[]): void {
  for (const { code, message } of checks) if (code !== null) throw new HyperSyncError(code, message);
}

function nodeCheck(version: string, range: string): Check {
  const fits = interfaceAccepts(range, version.replace(/^v/, ''));
  return fits
    ? { id: 'node', status: 'pass', message: `Node.js ${version} satisfies ${range}`, code: null }
    : {
        id: 'node',
        status: 'fail',
        message: `The runtime requires Node.js ${range}, but this is ${version}.`,
        code: codes.unsupportedNodeVersion,
      };
}

/** Detects an incompatible plugin before anything is downloaded, instead of leaving it to the self-test. */
function interfaceChecks({ runtime, plugins }: TierManifest): readonly Check[] {
  const incompatible = plugins.find((plugin) => !interfaceAccepts(runtime.interfaceRange, plugin.interfaceVersion));
  if (incompatible === undefined) return [];
  const message = `${incompatible.name} ${incompatible.version} is built for interface ${incompatible.interfaceVersion}, but runtime ${runtime.version} supports ${runtime.interfaceRange}.`;
  return [{ id: 'interface', status: 'fail', message, code: codes.incompatiblePlugin }];
}

function clockCheck(now: number, signed: number): Check {
  const timeText = `The system time is ${new Date(now).toISOString()}`;
  if (now + CLOCK_TOLERANCE_MS >= signed) return { id: 'clock', status: 'pass', message: timeText, code: null };
  const message = `${timeText}, but the vendor has already signed metadata at ${new Date(signed).toISOString()}.`;
  return { id: 'clock', status: 'fail', message, code: codes.clockBehindSignedTime };
}

function diskCheck(fs: Context['environment']['fs'], root: string, needed: number): Check {
  let folder = root;
  while (folder !== '' && fs.stat(folder) === null) folder = folder.slice(0, folder.lastIndexOf('/'));
  const free = fs.freeBytes(folder === '' ? '/' : folder);
  const message = `${root} needs ${size(needed)} of disk space, and ${size(free)} are free`;
  return free >= needed
    ? { id: 'disk', status: 'pass', message, code: null }
    : { id: 'disk', status: 'fail', message: `${message}.`, code: codes.insufficientDiskSpace };
}

/**
 * Warns about mechanisms that need more memory or cores than the machine has. It is not an error, because only one
 * mechanism runs at a time and the lighter ones still work.
 */
function profileCheck(
  id: 'memory' | 'cores',
  has: number,
  plugins: readonly PluginEntry[],
  needs: (plugin: PluginEntry) => number,
  show: (amount: number) => string,
): Check {
  const short = plugins.filter((plugin) => needs(plugin) > has);
  if (short.length === 0) return { id, status: 'pass', message: `${id}: ${show(has)}`, code: null };
  const most = Math.max(...short.map(needs));
  const names = short.map((plugin) => plugin.mechanism.title).join(', ');
  const message = `${id}: ${show(has)}, but ${names} ${short.length === 1 ? 'needs' : 'need'} up to ${show(most)}`;
  return { id, status: 'warn', message, code: null };
}
