import { codes, ERRORS } from '@hypersync/base';
import { refuseDowntimeOnHost, selfTest, type MechanismResult, type SelfTestResult } from '@hypersync/host';
import { jsonObjectFlag, integerFlag, timeoutFlag, usageError, type Context } from '../context.ts';
import { withInstallation } from '../installation.ts';
import { decisionLine, runOnce } from './run-once.ts';

export interface SelfTestFlags {
  readonly mechanism?: readonly string[];
  readonly timeout: string;
  readonly generation?: string;
}

/**
 * Runs the self-test. The installer runs it after switching generations, and keeps the new one only if the exit code is
 * 0.
 */
export function selfTestInstalled(context: Context, flags: SelfTestFlags): Promise<number> {
  const { report, root, environment } = context;
  // An older installer asks the runtime nothing else. An updater names the generation, and then checks each node.
  const checksNodes = flags.generation === undefined && environment.env['HYPERSYNC_NODES_CHECKED'] === undefined;
  return withInstallation(context, flags.generation, async (host) => {
    if (checksNodes && root !== null) await refuseDowntimeOnHost(host, root);
    const result = await selfTest({
      host,
      timeoutMs: timeoutFlag(flags.timeout, '--timeout'),
      ...(flags.mechanism === undefined ? {} : { mechanisms: flags.mechanism.map((id) => host.plugin(id).id) }),
      onProgress: (done) => report.note(lineOf(done)),
    });
    report.result({ ...result }, verdict(result));
    const failed = result.mechanisms.find(({ error }) => error !== null);
    return failed?.error == null ? (result.ok ? 0 : ERRORS[codes.selfTestFailed].exit) : ERRORS[failed.error.code].exit;
  });
}

function lineOf({ mechanism, version, guarantee, nodes, ok, decided, ms, error }: MechanismResult): string {
  const head = `${ok ? 'ok    ' : 'FAILED'} ${mechanism} ${version} (${guarantee}, ${nodes} nodes)`;
  return error === null
    ? `${head}: agreed on ${decided} values in ${ms} ms`
    : `${head}: ${error.code} ${error.message}`;
}

function verdict({ ok, mechanisms, generation, tier, ms }: SelfTestResult): string {
  const good = mechanisms.filter((result) => result.ok).length;
  const word = ok ? 'passed' : 'FAILED';
  return `self-test ${word}: ${good} of ${mechanisms.length} mechanisms of generation ${generation} (${tier}) reached agreement in ${ms} ms`;
}

export interface RunFlags {
  readonly mechanism?: readonly string[];
  readonly nodes?: string;
  readonly propose?: readonly string[];
  readonly key?: string;
  readonly config?: string;
  readonly timeout: string;
  readonly generation?: string;
}

/** Runs an in-process cluster until the proposed values are decided. */
export function run(context: Context, flags: RunFlags): Promise<number> {
  const { report, environment } = context;
  const [mechanism, second] = flags.mechanism ?? [];
  if (mechanism === undefined || second !== undefined)
    throw usageError('The run command requires exactly one --mechanism.');
  const config = flags.config === undefined ? {} : jsonObjectFlag(flags.config, '--config');
  return withInstallation(context, flags.generation, async (host) => {
    const plugin = host.plugin(mechanism);
    const smallest = Math.max(plugin.entry.profile.minNodes, plugin.descriptor.faults.minNodes);
    const result = await runOnce({
      host,
      mechanism,
      nodes: flags.nodes === undefined ? smallest : integerFlag(flags.nodes, '--nodes'),
      config,
      values: flags.propose ?? [],
      key: flags.key ?? null,
      timeoutMs: timeoutFlag(flags.timeout, '--timeout'),
      interrupted: environment.interrupted,
      onProgress: (line) => report.note(line),
    });
    report.result({ ...result }, result.decisions.map(decisionLine).join(''));
    return 0;
  });
}
