import { formatsOf, type Guarantee } from '@hypersync/interface';
import { formatAt } from '../../feature-version.ts';
import { execute } from '../execute.ts';
import { FAULT_KINDS, type FaultPlan, type SimulationOptions } from '../options.ts';
import { shrink } from './shrink.ts';
import type { TraceLine } from './trace.ts';
import type { Violation } from './violation.ts';

const LINES = 60;

/**
 * Formats a failure report: the violation, the smallest run found that reproduces it, its last events and a replay
 * command.
 */
export function failureReport<G extends Guarantee>(options: SimulationOptions<G>, violation: Violation): string {
  const shrunk = shrink(options, violation);
  const { world, report } = execute(shrunk, true);
  const shown = report.violation ?? violation;
  const kinds = FAULT_KINDS.filter((kind) => shrunk.faults !== undefined && kind in (shrunk.faults as FaultPlan));
  const replay = options.replay?.(options.seed) ?? `HYPERSYNC_SEED=${options.seed} npm test`;
  const attackers = world.nodes
    .filter((node) => !node.honest)
    .map((node) => `node ${node.id} runs attacker "${node.attacker}"`);
  const { descriptor } = options.plugin;
  const format = formatsOf(descriptor).max > 1 ? ` in format ${formatAt(descriptor, options).format ?? 1}` : '';
  return [
    `Mechanism "${descriptor.id}"${format} failed the ${shown.kind} check with seed ${options.seed} at ${millis(shown.at).trimStart()}:`,
    `  ${shown.message}`,
    `Faults needed: ${kinds.length === 0 ? 'none' : kinds.join(', ')}; ${[`${world.nodes.length} nodes`, ...workloadOf(shrunk), ...attackers].join('; ')}`,
    `Last events:`,
    ...selectLines(world.trace.lines, shown.message).map((line) => `  ${millis(line.at)}  ${line.text}`),
    `Replay: ${replay}`,
  ].join('\n');
}

/** Describes the workload limits that shrinking has set. */
function workloadOf(shrunk: SimulationOptions): string[] {
  const { clients, maxOperations } = shrunk.workload ?? {};
  return [
    ...(clients === undefined ? [] : [`${clients} client${clients === 1 ? '' : 's'}`]),
    ...(maxOperations === undefined ? [] : [`${maxOperations} operation${maxOperations === 1 ? '' : 's'}`]),
  ];
}

/**
 * Selects the trace lines to show: the last ones, plus up to 12 earlier crashes, starts, partitions and similar events.
 * If the violation is an unanswered request, half of the lines show what followed that request instead. Messages and
 * trace lines are matched by their text, because the match only selects what is printed.
 */
function selectLines(lines: readonly TraceLine[], message: string): readonly TraceLine[] {
  const [, ticket, node] = /has not resolved .*(ticket \d+)|acknowledged no write: (\w+)/.exec(message) ?? [];
  const question = lines.findLastIndex(
    ({ text }) => text.endsWith(`${ticket})`) || text.includes(` asks node ${node}: `),
  );
  const part = question < 0 ? [] : lines.slice(question, question + LINES / 2);
  const end = lines.slice(-LINES + part.length);
  const turns = lines.filter((line) => /crashes|starts|partition|pauses|runs at rate|all faults/.test(line.text));
  const shown = new Set([...turns.filter((line) => !end.includes(line)).slice(-12), ...part, ...end]);
  return lines.filter((line) => shown.has(line));
}

function millis(time: number): string {
  return `${(time / 1000).toFixed(3).padStart(10)} ms`;
}
