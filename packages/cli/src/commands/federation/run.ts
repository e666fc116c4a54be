import { codes, errorFrom, HyperSyncError } from '@hypersync/base';
import { resolveContainment } from '@hypersync/base/command-guard';
import type { AgentOptions, GuardedOptions, Promotion, Role } from '@hypersync/federation';
import { AGENT_SETTINGS } from '@hypersync/settings/federation-setting-names';
import type { FederationSettings } from '@hypersync/settings/federation-settings';
import { usageError, type Context } from '../../context.ts';
import { reportStartFailure } from '../../exit-status.ts';
import type { Service } from '../../service/service.ts';
import { prepareAgent, withAgent } from './agent.ts';
import { agentSummary } from './format.ts';
import { RunLoop } from './run-loop.ts';
import { readRunOptions, type RunFlags } from './run-options.ts';
import { asService, waitUntilStopped } from './service.ts';
import { readSettings } from './settings.ts';

/** The agent's secrets, and its channel to systemd. */
const WITHHELD = new Set([
  'DOMINION_SEAL',
  'DOMINION_SEAL_FILE',
  'BRH_DEPLOY_TOKEN',
  'BRH_DEPLOY_TOKEN_FILE',
  'BRH_CLUSTER_TOKEN_FILE',
  'BRH_CLUSTER_KEY',
  'BRH_TLS_KEY',
  'FORGE_LEDGER_TOKEN',
  'FORGE_LEDGER_TOKEN_FILE',
  'FORGE_TLS_KEY',
  'NOTIFY_SOCKET',
  'WATCHDOG_PID',
  'WATCHDOG_USEC',
]);
/** The longest grace period while another leader may already be running the command. */
const REPLACED_GRACE_MS = 500;

/** Runs an agent, and a command whenever it leads, until SIGTERM, SIGINT or an exit that needs no restart. */
export async function run(context: Context, flags: RunFlags, command: readonly string[]): Promise<number> {
  if (command[0] === '') throw usageError('The command is empty.');
  return asService(context, (service) => guard(context, flags, command, service));
}

async function guard(context: Context, flags: RunFlags, command: readonly string[], service: Service): Promise<number> {
  const { environment, report } = context;
  const runOptions = readRunOptions(flags);
  const configured = await prepareAgent(context, service, () => readRunSettings(context, flags));
  const { options, log } = configured;
  if (flags.alone !== true) refuseLeadingAlone(options);
  const { kind: containment } = await resolveContainment(flags.containment);
  const { graceMs, restart } = runOptions;
  const replacedGraceMs = Math.min(graceMs, REPLACED_GRACE_MS);
  const guarded: GuardedOptions = { cwd: environment.cwd, output: 'inherit', containment, graceMs, replacedGraceMs };

  const loop = new RunLoop(runOptions, log);
  const announced = Promise.withResolvers<void>();
  const finished = Promise.withResolvers<number>();
  const lead = async (role: Role, promotion: Promotion): Promise<void> => {
    await announced.promise;
    const env = commandVariables(context, options, promotion);
    const runCommand = () => role.shGuarded(command, { ...guarded, env });
    const status = await loop.lead({ ...promotion, runCommand, resign: () => role.resign() });
    if (status !== undefined) finished.resolve(status);
  };
  const onFailure = (thrown: unknown): void => finished.resolve(reportFailure(context, command, errorFrom(thrown)));
  const prepare = (role: Role): void => {
    role.onPromote((promotion) => void lead(role, promotion).catch(onFailure));
  };

  return withAgent(context, { ...configured, options: { ...options, prepare } }, async (agent) => {
    const status = agent.status();
    // In text form, stdout belongs to the command.
    report.item({ ...status }, '');
    log('info', 'The command runs whenever this agent leads.', { program: command[0], restart, containment });
    announced.resolve();
    return waitUntilStopped(context, { service, log, describe: () => agentSummary(agent.status()) }, finished.promise);
  });
}

/** Reads an agent's settings, except that the container handover is off by default. */
function readRunSettings(context: Context, flags: RunFlags): FederationSettings {
  const settings = readSettings(context, flags, AGENT_SETTINGS);
  if (settings.isGiven('handover.enabled')) return settings;
  const withoutHandover = { ...flags, handoverEnabled: 'false' };
  return readSettings(context, withoutHandover, AGENT_SETTINGS);
}

function refuseLeadingAlone({ method, forge, consensusEnabled }: AgentOptions): void {
  if (method === 'consensus-lease' || forge !== undefined || consensusEnabled === false) return;
  throw new HyperSyncError(
    codes.invalidConfiguration,
    'Neither a cluster nor a forge is configured, so every host with these settings would run the command.',
    { hint: 'Pass --clients, --node-config or --forge. If this is the only host, pass --alone.' },
  );
}

function commandVariables({ environment }: Context, agent: AgentOptions, promotion: Promotion): NodeJS.ProcessEnv {
  const inherited = Object.entries(environment.env).filter(([name]) => !WITHHELD.has(name));
  return {
    ...Object.fromEntries(inherited),
    HYPERSYNC_FENCING_TOKEN: String(promotion.fencingToken),
    HYPERSYNC_NODE_ID: agent.nodeId,
    HYPERSYNC_ENVIRONMENT: agent.environment,
  };
}

/** Prints why the command cannot run, and returns the exit status. */
function reportFailure(context: Context, command: readonly string[], error: HyperSyncError): number {
  const { systemError } = error.details;
  if (typeof systemError === 'string') return reportStartFailure(context, command, systemError);
  context.report.error(error);
  return error.exitCode;
}
