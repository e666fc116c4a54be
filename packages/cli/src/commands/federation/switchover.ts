import { setTimeout as sleep } from 'node:timers/promises';
import { codes, HyperSyncError } from '@hypersync/base';
import { switchOver, type ForgeClient, type SwitchoverRequest, type SwitchoverResult } from '@hypersync/federation';
import { QUERY_SETTINGS } from '@hypersync/settings/federation-setting-names';
import { readSeconds } from '@hypersync/settings/federation-settings';
import type { ConfigurationFlags } from '../../configuration.ts';
import { usageError, type Context } from '../../context.ts';
import { plain } from '../../report.ts';
import { milliseconds, readSettings, required } from './settings.ts';
import { hasCluster, withCluster, withForge } from './sources.ts';

export type SwitchoverFlags = ConfigurationFlags & { readonly to: string; readonly wait: string };

const POLL_MS = 200;
const MAX_WAIT_SECONDS = 86_400;

/** Hands the leadership to one agent, and waits until that agent leads. */
export async function switchover(context: Context, flags: SwitchoverFlags): Promise<number> {
  const seconds = readSeconds(flags.wait);
  if (typeof seconds !== 'number' || seconds <= 0 || seconds > MAX_WAIT_SECONDS)
    throw usageError('--wait must be a time of up to one day, such as 90s or 5m.');
  const settings = readSettings(context, flags, QUERY_SETTINGS);
  const environment = required(settings, 'environment', settings.values.environment);
  const request = { environment, nodeId: flags.to };
  const late = AbortSignal.timeout(milliseconds(seconds));
  const signal = AbortSignal.any([late, context.environment.interrupted]);
  const handedOver = hasCluster(settings)
    ? withCluster(context, settings, (client) => switchOver(client, request, signal))
    : withForge(context, settings, (forge) => switchOverAtForge(forge, request, signal));
  const result = await handedOver.catch((error: unknown) => {
    if (error !== late.reason) throw error;
    throw new HyperSyncError(codes.requestTimeout, `Agent "${flags.to}" did not take over within ${seconds} s.`, {
      hint: 'A handover that has begun still completes. Check hypersync federation status, or raise --wait.',
    });
  });
  const { previous, leader, fencingToken } = result;
  const verb = previous === leader ? 'remains' : 'is now';
  const text = `Agent "${leader}" ${verb} the leader of environment "${environment}", in term ${fencingToken}.`;
  context.report.result({ schemaVersion: 1, kind: 'federation-switchover', environment, ...result }, plain(text));
  return 0;
}

async function switchOverAtForge(
  forge: ForgeClient,
  request: SwitchoverRequest,
  signal: AbortSignal,
): Promise<SwitchoverResult> {
  const { environment, nodeId } = request;
  const { leader: previous } = await forge.leader({ environment });
  await forge.switchover(request);
  for (;;) {
    const [status] = (await forge.status(environment)).environments;
    const target = status?.nodes.find((node) => node.nodeId === nodeId);
    if (target === undefined || target.health === 'stale')
      throw new HyperSyncError(codes.switchoverRefused, `Agent "${nodeId}" stopped before it could take over.`);
    if (status?.leader === nodeId && target.claimsLeadership)
      return { previous, leader: nodeId, fencingToken: status.term };
    await sleep(POLL_MS);
    signal.throwIfAborted();
  }
}
