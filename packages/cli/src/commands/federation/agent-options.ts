/** @file Turns an agent's settings into the options of `startAgent`, and checks those that depend on each other. */
import { engineAddressFrom, type AgentOptions, type ElectionMethod } from '@hypersync/federation';
import type { FederationSettings } from '@hypersync/settings/federation-settings';
import { isLoopback } from '@hypersync/network';
import type { Context } from '../../context.ts';
import type { NodeFlags } from '../../remote/endpoints.ts';
import type { Secrets } from './secrets.ts';
import { forgeOptionsOf, listenAddressOf, milliseconds, required, tlsOf } from './settings.ts';

/** @throws HS-1007 (HS-1002 for a flag) for a missing or contradictory setting, and HS-1004 for an unreadable file. */
export function agentOptionsOf(context: Context, settings: FederationSettings, secrets: Secrets): AgentOptions {
  const { values } = settings;
  checkNothingIgnored(settings);
  const options: AgentOptions = {
    nodeId: required(settings, 'node_id', values.node_id),
    environment: required(settings, 'environment', values.environment),
    method: methodOf(settings),
    selfElection: values.self_election,
    consensusEnabled: values.enabled,
    heartbeatEnabled: values.heartbeat.enabled,
    priority: values.priority,
    preferredLeader: values.preferred_leader,
    epoch: values.epoch,
    electionIntervalMs: milliseconds(values.interval),
    heartbeatIntervalMs: milliseconds(values.heartbeat.interval),
    leaderPollIntervalMs: milliseconds(values.leader_poll_interval),
    staleAfterMs: milliseconds(values.stale_threshold),
    leaseTtlSeconds: values.lease_ttl,
    takeoverDelayMs: values.takeover_delay === undefined ? undefined : milliseconds(values.takeover_delay),
    forge: forgeOptionsOf(context, settings),
    seals: secrets.seals,
    deployTokens: () => secrets.deployTokens,
    listen: values.api.listen === undefined ? undefined : listenAddressOf(values.api.listen),
    advertise: values.api.advertise,
    tls: tlsOf(settings, 'api'),
    handover: handoverOf(context, settings),
  };
  checkIntervals(settings);
  if (secrets.deployTokens.length > 0) checkEncrypted(settings, options);
  return options;
}

/** Returns the usual client flags for the configured cluster. */
export function clusterFlagsOf(settings: FederationSettings): NodeFlags {
  const { clients } = settings.values.cluster;
  const config = settings.file('cluster.node_config');
  if (config === undefined) required(settings, 'cluster.clients', clients);
  const [tokenFile, ca, cert, key] = ['token_file', 'ca', 'cert', 'key'].map((one) => settings.file(`cluster.${one}`));
  const flags = Object.entries({ clients, config, tokenFile, ca, cert, key });
  return Object.fromEntries(flags.filter(([, value]) => value !== undefined));
}

/** Any setting of the cluster selects `consensus-lease`, so that a forgotten address cannot leave an agent alone. */
function methodOf({ values }: FederationSettings): ElectionMethod {
  const named = values.election_method?.replace('_', '-') as ElectionMethod | undefined;
  return named ?? (Object.keys(values.cluster).length > 0 ? 'consensus-lease' : 'highest-epoch');
}

function handoverOf({ environment }: Context, { values: { handover } }: FederationSettings): AgentOptions['handover'] {
  if (!handover.enabled) return undefined;
  return {
    engine: engineAddressFrom(environment.env),
    onDemotion: handover.on_demotion,
    drainMs: milliseconds(handover.drain_delay),
    stopSeconds: handover.stop_timeout,
    startupMs: milliseconds(handover.startup_wait),
    checkMs: milliseconds(handover.check_interval),
    network: handover.network,
    bounds: {
      hostPaths: handover.allowed_host_paths,
      volumes: handover.allowed_volumes,
      labels: handover.allowed_labels,
      maxMemoryBytes: handover.max_memory,
      maxCpus: handover.max_cpus,
      maxPids: handover.max_pids,
    },
  };
}

/** Refuses settings that would have no effect, above all those that show that the agent is not meant to be alone. */
function checkNothingIgnored(settings: FederationSettings): void {
  const { enabled, forge, cluster, node_id: nodeId, preferred_leader: preferred = nodeId } = settings.values;
  const usesCluster = methodOf(settings) === 'consensus-lease';
  const isAlone = enabled && !usesCluster && forge.url === undefined;
  settings.refuseIgnored(isAlone);
  if (!usesCluster && Object.keys(cluster).length > 0)
    throw settings.errorAt(
      'election_method',
      'is highest-epoch, which would ignore the configured cluster.',
      'Choose consensus-lease, or remove the settings of the cluster.',
    );
  if (!isAlone) return;
  const fix = 'Set FORGE_DOMINION_ROOT or BRH_CLUSTER_CLIENTS. If the agent should lead alone, remove this setting.';
  const forgeKey = ['forge.ca', 'forge.listen', 'forge.data_dir'].find((key) => settings.isGiven(key));
  if (forgeKey !== undefined)
    throw settings.errorAt(forgeKey, "is set, but the forge's URL is not, so the agent would lead alone.", fix);
  if (preferred !== nodeId && nodeId !== undefined)
    throw settings.errorAt('preferred_leader', 'names another agent, but this one would lead alone.', fix);
}

function checkIntervals(settings: FederationSettings): void {
  const { stale_threshold: threshold, heartbeat } = settings.values;
  if (heartbeat.interval < threshold || !heartbeat.enabled) return;
  throw settings.errorAt(
    settings.isGiven('heartbeat.interval') ? 'heartbeat.interval' : 'stale_threshold',
    `would make a running agent stale: heartbeats come every ${heartbeat.interval} s, and the threshold is ${threshold} s.`,
    'Set BRH_STALE_THRESHOLD to at least three times BRH_HEARTBEAT_INTERVAL.',
  );
}

/** A deploy token allows running any image on the host, so it must not cross a network in plaintext. */
function checkEncrypted(settings: FederationSettings, { listen, tls, advertise }: AgentOptions): void {
  if (listen === undefined || isLoopback(listen.host) || tls !== undefined || advertise?.startsWith('https:')) return;
  throw settings.errorAt(
    'api.listen',
    'is not a loopback address, so the deploy token would cross the network without TLS.',
    'Set BRH_TLS_CERT and BRH_TLS_KEY. Behind a proxy that terminates TLS, set BRH_ADVERTISE to its https URL.',
  );
}
