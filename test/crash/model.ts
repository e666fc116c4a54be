import { faultyDisk, MemoryDisk, memoryLockFiles, powerCut, type DiskFault, type PowerCut } from '@hypersync/testkit';
import { checkOutcome } from './check.ts';
import { runCommand } from './run-command.ts';
import type { Scenario } from './scenarios.ts';

/** The fault to inject at an operation. */
export type Fault = Omit<DiskFault, 'at'>;

export const KILLS: readonly Fault[] = [{ kind: 'kill' }, { kind: 'torn' }];
/** A killed process may be a power loss. Unsynced data is then lost in each of these ways. */
const POWER_CUTS: readonly PowerCut[] = ['all', 'contents', 'some'];
export const ERRORS: readonly Fault[] = [
  { kind: 'ENOSPC' },
  { kind: 'ENOSPC', lasting: 'for-good' },
  { kind: 'EIO' },
  { kind: 'EIO', lasting: 'for-good' },
];

/** Used only in the long run, because they take the same code paths as the errors above. */
export const MORE_ERRORS: readonly Fault[] = [{ kind: 'EROFS', lasting: 'for-good' }, { kind: 'EMFILE' }];

export interface Tally {
  /** The number of fault points, multiplied by the possible disk states after each. */
  points: number;
  old: number;
  new: number;
}

/** Decides whether to inject a fault at an operation. `log` lists all that the fault applies to, as `<name> <path>`. */
export type Sample = (index: number, log: readonly string[]) => boolean;

const ROOT = '/var/lib/hypersync';

/**
 * Runs the command on an in-memory disk once to list its operations, then once per operation with the fault injected
 * there.
 *
 * @param isChosen Narrows the operations to a sample.
 */
export async function hitEveryOperation(
  scenario: Scenario,
  fault: Fault,
  isChosen: Sample = () => true,
): Promise<Tally> {
  const start = new MemoryDisk();
  for (const { release, argv } of scenario.before) await succeed(release, argv, start);
  const dry = faultyDisk(start.clone(), { ...fault, at: Infinity });
  await undisturbed(scenario, dry);
  const tally: Tally = { points: 0, old: 0, new: 0 };
  for (const [at, operation] of dry.log.entries()) {
    if (!isChosen(at, dry.log)) continue;
    if (fault.kind === 'torn' && !operation.startsWith('writeFile')) continue;
    const disk = start.clone();
    const faulty = faultyDisk(disk, { ...fault, at });
    const ended = await runCommand(
      scenario.release,
      ROOT,
      scenario.argv,
      { fs: faulty, locks: memoryLockFiles() },
      scenario.selfTest,
    );
    const where = `${fault.kind}${fault.lasting === 'for-good' ? ' for good' : ''} at ${operation}`;
    if (!faulty.fired) throw new Error(`${scenario.name}, ${where}: the operation was never reached`);
    // A simulated kill surfaces as an unexpected error, but a disk error must have an actionable code.
    if (fault.kind !== 'kill' && fault.kind !== 'torn') requireWords(ended, `${scenario.name}, ${where}`);
    const cuts = fault.kind === 'kill' ? POWER_CUTS : [];
    // taken before anything is done with the disk
    const left = cuts.map((cut) => ({ disk: disk.afterPowerCut(powerCut(cut, at)), how: `, power cut losing ${cut}` }));
    for (const { disk: after, how } of [{ disk, how: '' }, ...left]) {
      tally[await outcomeOf(scenario, after, `${where}${how}`)]++;
      tally.points++;
    }
  }
  return tally;
}

type Outcome = 'old' | 'new';
const outcomes = new WeakMap<Scenario, Map<string, Outcome>>();

/** Many faults leave the same disk state, which alone determines what follows, so check each distinct state once. */
async function outcomeOf(scenario: Scenario, disk: MemoryDisk, where: string): Promise<Outcome> {
  const known = outcomes.get(scenario) ?? new Map<string, Outcome>();
  outcomes.set(scenario, known);
  const state = disk.fingerprint();
  const outcome =
    known.get(state) ?? (await checkOutcome(scenario, ROOT, { fs: disk, locks: memoryLockFiles() }, where));
  known.set(state, outcome);
  return outcome;
}

/** Expect exit 0 if the operation was not essential, and otherwise a specific error code, never HS-1001. */
function requireWords({ code, stderr }: { code: number; stderr: string }, where: string): void {
  if (code === 0 || (/error HS-\d{4}/.test(stderr) && !stderr.includes('HS-1001'))) return;
  throw new Error(`${where}: exit ${code}, ${stderr}`);
}

async function undisturbed(scenario: Scenario, fs: ReturnType<typeof faultyDisk>): Promise<void> {
  const { release, argv, selfTest, name } = scenario;
  const { code, stderr } = await runCommand(release, ROOT, argv, { fs, locks: memoryLockFiles() }, selfTest);
  if (code !== (selfTest === 'passes' ? 0 : 83)) throw new Error(`${name} undisturbed ended with ${code}: ${stderr}`);
}

async function succeed(release: Scenario['release'], argv: readonly string[], fs: MemoryDisk) {
  const { code, stderr } = await runCommand(release, ROOT, argv, { fs, locks: memoryLockFiles() });
  if (code !== 0) throw new Error(`${argv.join(' ')} ended with ${code}: ${stderr}`);
}
