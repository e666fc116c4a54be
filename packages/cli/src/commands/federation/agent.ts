import { startAgent, type Agent, type AgentOptions, type Log } from '@hypersync/federation';
import { AGENT_SETTINGS } from '@hypersync/settings/federation-setting-names';
import type { FederationSettings } from '@hypersync/settings/federation-settings';
import type { ConfigurationFlags } from '../../configuration.ts';
import type { Context } from '../../context.ts';
import type { Service } from '../../service/service.ts';
import { tryListening } from '../../service/try-listening.ts';
import { agentOptionsOf, clusterFlagsOf } from './agent-options.ts';
import { agentSummary } from './format.ts';
import { Secrets } from './secrets.ts';
import { asService, openLog, waitUntilStopped } from './service.ts';
import { readSettings } from './settings.ts';

/** After this long, an agent that has not joined no longer holds up the boot. */
const SLOW_JOIN_MS = 10_000;
const WAITING_FOR_ELECTION = 'Waiting for the forge or the cluster to admit this agent. Its log has the reason.';

interface ConfiguredAgent {
  readonly settings: FederationSettings;
  readonly secrets: Secrets;
  readonly options: AgentOptions;
  readonly log: Log;
  readonly service: Service;
}

/** Runs one agent until SIGTERM or SIGINT. */
export function agent(context: Context, flags: ConfigurationFlags): Promise<number> {
  return asService(context, async (service) => {
    const configured = await prepareAgent(context, service, () => readSettings(context, flags, AGENT_SETTINGS));
    return withAgent(context, configured, async (running) => {
      const describe = (): string => agentSummary(running.status());
      context.report.item({ ...running.status() }, describe());
      return waitUntilStopped(context, { service, log: configured.log, describe });
    });
  });
}

/** Configures an agent. A service waits for its files and its address. */
export function prepareAgent(
  context: Context,
  service: Service,
  read: () => FederationSettings,
): Promise<ConfiguredAgent> {
  return service.waitFor(async () => {
    const configured = configureAgent(context, read(), service);
    const { listen } = configured.options;
    if (service.isManaged && listen !== undefined) await tryListening({ key: 'api.listen', ...listen });
    return configured;
  });
}

/** Checks an agent's settings, and reads its secrets. */
function configureAgent(context: Context, settings: FederationSettings, service: Service): ConfiguredAgent {
  const secrets = new Secrets(settings, settings.secret('BRH_DEPLOY_TOKEN', 'api.deploy_token_file'));
  const options = agentOptionsOf(context, settings, secrets);
  const log = openLog(context, options.nodeId, settings.values.log_level);
  return { settings, secrets, options, log, service };
}

/** Starts an agent, and stops it when `use` has returned an exit status. An interrupted start returns 0. */
export async function withAgent(
  context: Context,
  { settings, secrets, options, log, service }: ConfiguredAgent,
  use: (agent: Agent) => Promise<number>,
): Promise<number> {
  const { environment } = context;
  await using opened = new AsyncDisposableStack();
  opened.defer(environment.onHangUp(() => secrets.reload(log)));
  const needsCluster = options.method === 'consensus-lease' && settings.values.enabled;
  const client = needsCluster
    ? (await import('../../remote/client.ts')).clientOf(context, clusterFlagsOf(settings))
    : undefined;
  opened.defer(() => client?.close());
  service.starting('joining the election');
  const slow = setTimeout(() => service.waiting(WAITING_FOR_ELECTION), SLOW_JOIN_MS);
  const starting = startUnlessStopped({ ...options, client, log }, environment.interrupted);
  const running = await starting.finally(() => clearTimeout(slow));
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
