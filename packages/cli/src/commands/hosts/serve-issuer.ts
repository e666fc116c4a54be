import { readlinkSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import { openIssuer } from '@hypersync/enrollment/server';
import { parseAddress } from '@hypersync/network';
import { usageError, type Context } from '../../context.ts';
import { openEventLog } from '../../event-log.ts';
import { clusterAccess } from './cluster-access.ts';
import { HOST_ISSUER } from './host-issuer.ts';

const REFRESH_MS = 60_000;

/** Runs the issuer until another generation becomes active. Its service then restarts it from the new generation. */
export async function serveIssuer(context: Context): Promise<number> {
  const { environment, root } = context;
  const { clock, random, interrupted } = environment;
  if (root === null) throw usageError('This program is not running from an installation.');
  const generation = readlinkSync(`${root}/current`);
  const { address } = HOST_ISSUER.readSettings();
  const events = await openEventLog(context, 'issuer', 'info');
  const log = (event: string, message: string): void => events.info({ event }, message);
  await using issuer = await openIssuer({
    folder: HOST_ISSUER,
    listen: `[::]:${parseAddress(address).port}`,
    cluster: (credentials) => clusterAccess(context, root, credentials),
    clock,
    random,
    log,
  });
  log('issuer.listening', `The issuer is listening on ${address}.`);
  await issuer.refresh();

  while (!issuer.isIdle || readlinkSync(`${root}/current`) === generation) {
    await Promise.allSettled([delay(REFRESH_MS, undefined, { signal: interrupted })]);
    if (interrupted.aborted) return 0;
    await issuer.refresh();
  }
  log('issuer.stopping', 'The issuer is stopping, to restart with the new generation.');
  return 0;
}
