/** @file The issuer's service on this host. */
import { X509Certificate } from 'node:crypto';
import { chmodSync, lchownSync, lstatSync, mkdirSync, readdirSync, rmSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import { cannotWrite, codes, HyperSyncError, isHyperSyncError } from '@hypersync/base';
import { authorityHash, IssuerClient, requireUnexpired } from '@hypersync/base/enrollment';
import { IssuerFolder, isSuperseded, requestSync, requireInCharge, type SyncAnswer } from '@hypersync/enrollment';
import { formatAddress, isLoopback, loopbackHost, parseAddress } from '@hypersync/network';
import type { Context } from '../../context.ts';
import { HostNode } from './host-node.ts';
import { idsOf, lastLogged, removeUnits, requireRoot, systemctl } from './machine.ts';

/** The folder of this host's issuer. It exists only on a host that has one. */
export const HOST_ISSUER = new IssuerFolder('/var/lib/hypersync-issuer');

const UNIT = 'hypersync-issuer.service';
const ENABLEMENT = `/etc/systemd/system/multi-user.target.wants/${UNIT}`;
const START_MS = 60_000;

/** Deletes a former issuer, and leaves the host's node alone. */
export const DELETE_ISSUER = `sudo systemctl disable --now hypersync-issuer && sudo rm -r ${HOST_ISSUER.path}`;

/** Whether this host has the cluster's issuer, and not the remains of one that has moved or was replaced. */
export function hasIssuer(): boolean {
  const used = HostNode.find()?.enrollment.issuer;
  const isEnabled = lstatSync(ENABLEMENT, { throwIfNoEntry: false }) !== undefined;
  const isUsed = used === undefined || isLoopback(parseAddress(used).host);
  return HOST_ISSUER.exists && isEnabled && isUsed && !isSuperseded(HOST_ISSUER);
}

/** @throws HS-2906 for a user other than root, and HS-2908 on another host than the issuer's. */
export function requireIssuer(command: string): IssuerFolder {
  requireRoot(command);
  if (hasIssuer()) return HOST_ISSUER;
  const address = HostNode.find()?.enrollment.issuer;
  if (address !== undefined && !isLoopback(parseAddress(address).host))
    throw new HyperSyncError(codes.noIssuer, `The issuer of this cluster is at ${address}, not on this host.`, {
      hint: 'Run the command there. If that host is lost, run sudo hypersync issuer restore FILE here, or without a backup sudo hypersync issuer start --new-ca.',
    });
  if (!HOST_ISSUER.exists) throw new HyperSyncError(codes.noIssuer, 'This host has no issuer.');
  requireInCharge(HOST_ISSUER);
  throw new HyperSyncError(codes.noIssuer, 'The issuer on this host is disabled.', {
    hint: 'If it has moved, run the command on its new host. Otherwise run sudo hypersync issuer start.',
  });
}

/** Like {@link requireIssuer}, for a command that is useless once the CA has expired. */
export function requireValidIssuer({ environment }: Context, command: string): IssuerFolder {
  requireUnexpired(new X509Certificate(requireIssuer(command).readAuthority().certificate), environment.clock.now());
  return HOST_ISSUER;
}

/** Returns the hash of the CA that this host's issuer holds. */
export const ownAuthorityHash = (): string => authorityHash(HOST_ISSUER.readAuthority().certificate);

/** Returns the address at which this host reaches its own issuer, also behind a NAT. */
export function ownIssuerAddress(): string {
  return formatAddress({ host: loopbackHost(), port: parseAddress(HOST_ISSUER.readSettings().address).port });
}

/** Creates the issuer's directory, or takes over a copied one. Its user is not that of the nodes. */
export async function ownIssuerFolder(context: Context): Promise<void> {
  const { uid, gid } = await idsOf(context, 'hypersync-issuer');
  const { path } = HOST_ISSUER;
  try {
    mkdirSync(path, { recursive: true, mode: 0o700 });
    chmodSync(path, 0o700);
    for (const name of ['.', ...readdirSync(path)]) lchownSync(HOST_ISSUER.file(name), uid, gid);
  } catch (cause) {
    throw cannotWrite(path, cause);
  }
}

/** Starts the service, and waits until it answers. */
export async function runIssuer(context: Context): Promise<void> {
  const { interrupted: signal } = context.environment;
  await systemctl(context, 'enable', '--quiet', '--now', UNIT);
  const deadline = performance.now() + START_MS;
  for (;;) {
    try {
      await IssuerClient.pinned(ownIssuerAddress(), ownAuthorityHash(), signal);
      return;
    } catch (thrown) {
      if (!isHyperSyncError(thrown)) throw thrown;
      if (performance.now() > deadline)
        throw new HyperSyncError(
          codes.serviceFailed,
          `The issuer has not started. Its journal ends with: ${await lastLogged(context, UNIT)}`,
        );
    }
    await delay(100, undefined, { signal });
  }
}

/**
 * Has the service merge its records with the cluster's.
 * @param consequence What a warning says if that fails. The result is then null.
 */
export async function syncIssuer({ environment, report }: Context, consequence: string): Promise<SyncAnswer | null> {
  const { certificate, key } = HOST_ISSUER.readAuthority();
  try {
    return await requestSync(new IssuerClient(ownIssuerAddress(), certificate, environment.interrupted), key);
  } catch (thrown) {
    if (!isHyperSyncError(thrown)) throw thrown;
    report.warn(`${consequence} ${thrown.message}`);
    return null;
  }
}

/** Stops the issuer and removes its service. Its files stay. */
export function stopIssuer(context: Context): Promise<void> {
  return removeUnits(context, [UNIT]);
}

/** Stops the issuer and deletes its files, including the CA's key. */
export async function removeIssuer(context: Context): Promise<void> {
  await stopIssuer(context);
  rmSync(HOST_ISSUER.file('issuer.json'), { force: true });
  rmSync(HOST_ISSUER.path, { recursive: true, force: true });
}
