import { startAgent, type Agent, type AgentOptions } from '@hypersync/federation';
import { AGENT_SETTINGS } from '@hypersync/settings/federation-setting-names';
import type { ConfigurationFlags } from '../../configuration.ts';
import type { Context } from '../../context.ts';
import { agentOptionsOf, clusterFlagsOf } from './agent-options.ts';
import { agentSummary } from './format.ts';
import { Secrets } from './secrets.ts';
import { openLog, runUntilStopped } from './service.ts';
import { readSettings } from './settings.ts';

/** Runs one agent until SIGTERM or SIGINT. */
export async function agent(context: Context, flags: ConfigurationFlags): Promise<number> {
  const { environment } = context;
  const settings = readSettings(context, flags, AGENT_SETTINGS);
  const secrets = new Secrets(settings, settings.secret('BRH_DEPLOY_TOKEN', 'api.deploy_token_file'));
  const options = agentOptionsOf(context, settings, secrets);
  const log = openLog(context, options.nodeId, settings.values.log_level);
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
  const status = running.status();
  await runUntilStopped(context, log, { ...status }, agentSummary(status));
  return 0;
}

async function startUnlessStopped(options: AgentOptions, signal: AbortSignal): Promise<Agent | null> {
  try {
    return await startAgent({ ...options, signal });
  } catch (thrown) {
    if (signal.aborted && thrown === signal.reason) return null;
    throw thrown;
  }
}
