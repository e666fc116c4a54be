import { readlink } from 'node:fs/promises';
import { codes, HyperSyncError } from '../index.ts';
import { requireLinux } from '../platform/index.ts';
import { findHostTools, NO_OPERATION, probe, SHELL, type HostTools } from './host-tools.ts';
import { fallbackIf, isSystemCallError } from '../system-error.ts';

const CONTAINMENTS = ['process-tree', 'pid-namespace', 'strongest'] as const;

/**
 * How the processes of a command are kept together. With `process-tree`, supervisors find them in /proc. With
 * `pid-namespace`, the kernel also ends them with the watchdog, but they see other PIDs than the host does.
 * `strongest` is `pid-namespace` where the host permits it.
 */
export type ContainmentChoice = (typeof CONTAINMENTS)[number];

/** A containment that works on this host. */
export interface Containment {
  readonly kind: Exclude<ContainmentChoice, 'strongest'>;
  readonly tools: HostTools;
  /** The programs that the guard must do without. */
  readonly missingTools: readonly string[];
  /** The words before the watchdog's command line. */
  readonly launcher: readonly string[];
}

const PID_NAMESPACE = ['--pid', '--fork', '--kill-child', '--mount-proc', '--propagation', 'slave'];
const USER_NAMESPACE = ['--user', '--map-current-user'];
/** The init process of a namespace must reap orphans, which a waiting shell does and Node.js does not. */
const INIT = [SHELL, '-c', '"$@"; exit', 'guard-init'];

/**
 * Finds out how this host can provide the chosen containment.
 * @throws HS-2563 if the choice is unknown, or the host does not permit it; HS-1620 outside Linux.
 */
export async function resolveContainment(choice: ContainmentChoice = 'process-tree'): Promise<Containment> {
  if (!CONTAINMENTS.includes(choice))
    throw new HyperSyncError(
      codes.containmentUnavailable,
      `The containment must be one of ${CONTAINMENTS.join(', ')}.`,
    );
  requireLinux('Running a command under a lock or as the leader');
  await checkProcMount();
  const tools = await findHostTools();
  const missingTools = Object.entries(tools).flatMap(([name, path]) => (path === undefined ? [name] : []));
  const processTree: Containment = { kind: 'process-tree', tools, missingTools, launcher: [] };
  if (choice === 'process-tree') return processTree;
  let problem = '';
  for (const flags of [PID_NAMESPACE, [...USER_NAMESPACE, ...PID_NAMESPACE]]) {
    const unshare = await probe('unshare', [...flags, ...NO_OPERATION]);
    if (unshare.works) return { ...processTree, kind: 'pid-namespace', launcher: [unshare.path, ...flags, ...INIT] };
    problem = unshare.problem;
  }
  if (choice === 'strongest') return processTree;
  throw new HyperSyncError(codes.containmentUnavailable, `This process cannot create a PID namespace (${problem}).`);
}

/** The PIDs in the /proc of another PID namespace would name unrelated processes in this one. */
async function checkProcMount(): Promise<void> {
  const ownPid = await readlink('/proc/self').catch(fallbackIf(isSystemCallError, undefined));
  if (ownPid === String(process.pid)) return;
  throw new HyperSyncError(codes.containmentUnavailable, '/proc is missing or belongs to another PID namespace.', {
    hint: 'Mount the proc file system in this container or chroot.',
  });
}
