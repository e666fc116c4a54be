import { LIMITS } from '@hypersync/base';
import { DEFAULT_AGENT_LISTEN, fetchAgentStatus, ForgeClient } from '@hypersync/federation';
import type { FederationSettings } from '@hypersync/settings/federation-settings';
import { AGENT_SETTINGS, QUERY_SETTINGS } from '@hypersync/settings/federation-setting-names';
import { formatAddress } from '@hypersync/network';
import type { ConfigurationFlags } from '../../configuration.ts';
import { aborted, integerFlag, usageError, type Context } from '../../context.ts';
import { plain } from '../../report.ts';
import { optionalInteger } from '../store/flags.ts';
import { agentText, federationText, historyText } from './format.ts';
import { Secrets } from './secrets.ts';
import { authoritiesOf, forgeOptionsOf, milliseconds, readSettings, required } from './settings.ts';

export type StatusFlags = ConfigurationFlags & { readonly agent?: string };
export type HistoryFlags = ConfigurationFlags & { readonly limit: string; readonly before?: string };

/** Prints the forge's view of its environments, or without a forge the status of one agent. */
export async function status(context: Context, flags: StatusFlags): Promise<number> {
  const settings = readSettings(context, flags, QUERY_SETTINGS);
  const { environment: wanted, forge } = settings.values;
  if (flags.agent !== undefined || forge.url === undefined) {
    const options = { ca: authoritiesOf(settings, 'forge.ca'), timeoutMs: milliseconds(forge.timeout) };
    const url = agentUrlOf(context, flags);
    const found = await fetchAgentStatus(url, { ...options, env: context.environment.env });
    context.report.result({ ...found }, plain(agentText(found)));
    return 0;
  }
  const found = await withForge(context, settings, async (client) => ({
    forge: client.url,
    ...(await client.status(wanted)),
  }));
  const result = { schemaVersion: 1, kind: 'federation-status', ...found } as const;
  context.report.result(result, plain(federationText(found, wanted)));
  return 0;
}

/** Prints the forge's history, newest first. */
export async function history(context: Context, flags: HistoryFlags): Promise<number> {
  const limit = integerFlag(flags.limit, '--limit', { most: LIMITS.forgeHistoryEntries });
  const before = optionalInteger(flags.before, '--before');
  const settings = readSettings(context, flags, QUERY_SETTINGS);
  const { environment } = settings.values;
  const { entries } = await withForge(context, settings, (client) => client.history({ environment, limit, before }));
  context.report.result({ schemaVersion: 1, kind: 'federation-history', entries }, plain(historyText(entries)));
  return 0;
}

/** Runs a query. If a seal is configured, it authenticates the answer. */
async function withForge<T>(
  context: Context,
  settings: FederationSettings,
  query: (client: ForgeClient) => Promise<T>,
): Promise<T> {
  const options = required(settings, 'forge.url', forgeOptionsOf(context, settings));
  const client = new ForgeClient({ ...options, seals: new Secrets(settings).seals });
  const { interrupted } = context.environment;
  void aborted(interrupted).then(() => client.close());
  try {
    return await query(client);
  } finally {
    client.close();
    interrupted.throwIfAborted();
  }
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
