import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { LIMITS, readUserText, toUtf8 } from '@hypersync/base';
import { readNodeConfiguration, type MechanismOffer } from '@hypersync/settings';
import type { NewMember } from './cluster-files.ts';

/** The members that already have files in an output directory of `hypersync certs`. */
export interface PresentMembers {
  readonly members: readonly NewMember[];
  /** The mechanism in their configurations; null if there are no members or it is not set. */
  readonly mechanism: string | null;
}

/**
 * Reads the existing members, so that a new node's configuration lists them without the user naming them again.
 * @throws HS-1007 for an invalid configuration.
 */
export function membersIn(folder: string, except: ReadonlySet<string>, offer: MechanismOffer): PresentMembers {
  const ids = readdirSync(folder).filter(
    (id) => !except.has(id) && ['node.yaml', 'signing.key'].every((name) => existsSync(join(folder, id, name))),
  );
  const configurations = ids.map((id) => {
    const path = join(folder, id, 'node.yaml');
    const file = { path, bytes: toUtf8(readUserText(path, LIMITS.configBytes)) };
    return readNodeConfiguration({ file, environment: {}, flags: {}, cwd: folder }, offer);
  });
  // A node need not list itself, so its advertised address comes from the others' peers lists if possible.
  const addresses = new Map(configurations.flatMap(({ peers }) => peers.map(({ id, address }) => [id, address])));
  const members = configurations.map(({ nodeId: id, bindAddress, advertisedAddress, clientAddress, apiAddress }) => ({
    id,
    address: addresses.get(id) ?? advertisedAddress ?? bindAddress,
    clientAddress,
    apiAddress,
    signingKey: readUserText(join(folder, id, 'signing.key'), LIMITS.keyFileBytes),
    joins: false,
  }));
  return { members, mechanism: configurations[0]?.protocol.type ?? null };
}
