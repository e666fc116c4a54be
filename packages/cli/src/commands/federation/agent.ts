import { startAgent, type Agent, type AgentOptions, type Log } from '@hypersync/federation';
import { AGENT_SETTINGS } from '@hypersync/settings/federation-setting-names';
import type { FederationSettings } from '@hypersync/settings/federation-settings';
import type { ConfigurationFlags } from '../../configuration.ts';
import type { Context } from '../../context.ts';
import { agentOptionsOf, clusterFlagsOf } from './agent-options.ts';
import { agentSummary } from './format.ts';
import { Secrets } from './secrets.ts';
import { openLog, runUntilStopped } from './service.ts';
import { readSettings } from './settings.ts';

interface ConfiguredAgent {
  readonly settings: FederationSettings;
  readonly secrets: Secrets;
  readonly options: AgentOptions;
  readonly log: Log;
}

/** Runs one agent until SIGTERM or SIGINT. */
export async function agent(context: Context, flags: ConfigurationFlags): Promise<number> {
  const configured = configureAgent(context, readSettings(context, flags, AGENT_SETTINGS));
  return withAgent(context, configured, async (running) => {
    const status = running.status();
    await runUntilStopped(context, configured.log, { ...status }, agentSummary(status));
    return 0;
  });
}

/** Checks an agent's settings, and reads its secrets. */
export function configureAgent(context: Context, settings: FederationSettings): ConfiguredAgent {
  const secrets = new Secrets(settings, settings.secret('BRH_DEPLOY_TOKEN', 'api.deploy_token_file'));
  const options = agentOptionsOf(context, settings, secrets);
  const log = openLog(context, options.nodeId, settings.values.log_level);
  return { settings, secrets, options, log };
}

/** Starts an agent, and stops it when `use` has returned an exit status. An interrupted start returns 0. */
export async function withAgent(
  context: Context,
  { settings, secrets, options, log }: ConfiguredAgent,
  use: (agent: Agent) => Promise<number>,
): Promise<number> {
  const { environment } = context;
  await using opened = new AsyncDisposableStack();
  opened.defer(environment.onHangUp(() => secrets.reload(log)));
  const needsCluster = options.method === 'consensus-lease' && settings.values.enabled;
  const client = needsCluster
    ? (await import('../../remote/endpoints.ts')).clientOf(context, clusterFlagsOf(settings))
    : undefined;
  opened.defer(() => client?.close());
  const running = await startUnlessStopped({ ...options, client, log }, environment.interrupted);
  if (running === null) return 0;
  opened.defer(() => running.stop());
  return await use(running);
}

async function startUnlessStopped(options: AgentOptions, signal: AbortSignal): Promise<Agent | null> {
  try {
    return await startAgent({ ...options, signal });
  } catch (thrown) {
    if (signal.aborted && thrown === signal.reason) return null;
    throw thrown;
  }
}
