import { codes, errorFrom, LIMITS } from '@hypersync/base';
import { abortable } from '@hypersync/client/abort';
import {
  DEFAULT_AGENT_LISTEN,
  fetchAgentStatus,
  readClusterHistory,
  readClusterStatus,
  type AgentStatus,
  type ClusterEnvironmentStatus,
} from '@hypersync/federation';
import type { FederationSettings } from '@hypersync/settings/federation-settings';
import { AGENT_SETTINGS, QUERY_SETTINGS } from '@hypersync/settings/federation-setting-names';
import { formatAddress } from '@hypersync/network';
import type { ConfigurationFlags } from '../../configuration.ts';
import { integerFlag, usageError, type Context } from '../../context.ts';
import { plain } from '../../report.ts';
import { optionalInteger } from '../store/flags.ts';
import { agentText, environmentsText, federationText, historyText } from './format.ts';
import { authoritiesOf, milliseconds, readSettings } from './settings.ts';
import { hasCluster, withCluster, withForge } from './sources.ts';

export { switchover } from './switchover.ts';

type QueryFlags = ConfigurationFlags & { readonly clients?: string; readonly nodeConfig?: string };
export type StatusFlags = QueryFlags & { readonly agent?: string };
export type HistoryFlags = QueryFlags & { readonly limit: string; readonly before?: string };

/** Prints the environments of the forge or the cluster, or the status of one agent. */
export async function status(context: Context, flags: StatusFlags): Promise<number> {
  const settings = readSettings(context, flags, QUERY_SETTINGS);
  const { environment: wanted, forge } = settings.values;
  if (flags.agent === undefined && asksCluster(settings, flags)) {
    await printClusterStatus(context, settings, flags);
  } else if (flags.agent === undefined && forge.url !== undefined) {
    const found = await withForge(context, settings, async (client) => ({
      forge: client.url,
      ...(await client.status(wanted)),
    }));
    const result = { schemaVersion: 1, kind: 'federation-status', ...found } as const;
    context.report.result(result, plain(federationText(found, wanted)));
  } else {
    const found = await askAgent(context, settings, flags);
    context.report.result({ ...found }, plain(agentText(found)));
  }
  return 0;
}

/** Prints the history of the forge or the cluster, newest first. */
export async function history(context: Context, flags: HistoryFlags): Promise<number> {
  const limit = integerFlag(flags.limit, '--limit', { most: LIMITS.forgeHistoryEntries });
  const before = optionalInteger(flags.before, '--before');
  const settings = readSettings(context, flags, QUERY_SETTINGS);
  const query = { environment: settings.values.environment, limit, before };
  const { interrupted } = context.environment;
  const entries = asksCluster(settings, flags)
    ? await withCluster(context, settings, (client) => abortable(readClusterHistory(client, query), interrupted))
    : await withForge(context, settings, async (client) => (await client.history(query)).entries);
  context.report.result({ schemaVersion: 1, kind: 'federation-history', entries }, plain(historyText(entries)));
  return 0;
}

const namesCluster = ({ clients, nodeConfig }: QueryFlags): boolean => (clients ?? nodeConfig) !== undefined;

function asksCluster(settings: FederationSettings, flags: QueryFlags): boolean {
  return namesCluster(flags) || (hasCluster(settings) && settings.values.forge.url === undefined);
}

/**
 * Scripts that run `status` with an agent's configuration expect the status of that agent. So unless a flag names the
 * cluster, a local agent that answers is reported first, and the cluster's environments are added to its status.
 */
async function printClusterStatus(context: Context, settings: FederationSettings, flags: StatusFlags): Promise<void> {
  const { report, environment } = context;
  const wanted = settings.values.environment;
  const agent = namesCluster(flags) ? null : await askAgent(context, settings, flags).catch(nullIfUnreachable);
  let environments: readonly ClusterEnvironmentStatus[];
  try {
    environments = await withCluster(context, settings, (client) =>
      abortable(readClusterStatus(client, wanted), environment.interrupted),
    );
  } catch (error) {
    if (agent === null || environment.interrupted.aborted) throw error;
    report.note(
      plain(`Only the local agent is shown, because the cluster cannot be read. ${errorFrom(error).message}`),
    );
    return report.result({ ...agent }, plain(agentText(agent)));
  }
  const text = environmentsText('cluster', environments, wanted);
  if (agent !== null) return report.result({ ...agent, environments }, plain(`${agentText(agent)}\n\n${text}`));
  const now = new Date(environment.clock.now()).toISOString();
  report.result(
    { schemaVersion: 1, kind: 'federation-status', forge: null, now, environments, ledger: null },
    plain(text),
  );
}

function nullIfUnreachable(error: unknown): null {
  if (errorFrom(error).code !== codes.agentUnreachable) throw error;
  return null;
}

function askAgent(context: Context, settings: FederationSettings, flags: StatusFlags): Promise<AgentStatus> {
  const options = { ca: authoritiesOf(settings, 'forge.ca'), timeoutMs: milliseconds(settings.values.forge.timeout) };
  return fetchAgentStatus(agentUrlOf(context, flags), { ...options, env: context.environment.env });
}

/** Returns `--agent`, or else the URL of the agent that the same configuration would start. */
function agentUrlOf(context: Context, flags: StatusFlags): string {
  if (flags.agent !== undefined) {
    if (/^https?:\/\/[^@?#]+$/.test(flags.agent) && URL.canParse(flags.agent)) return flags.agent;
    throw usageError('--agent is not a valid URL.', 'Use http://host:port, or https://host:port for TLS.');
  }
  const { api } = readSettings(context, flags, AGENT_SETTINGS).values;
  const address = api.listen?.replace(/^(0\.0\.0\.0|\[::\]):/, 'localhost:') ?? formatAddress(DEFAULT_AGENT_LISTEN);
  return api.advertise ?? `${api.tls_cert === undefined ? 'http' : 'https'}://${address}`;
}
