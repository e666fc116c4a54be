import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { LIMITS } from '@hypersync/base';
import { readNodeConfiguration, type MechanismOffer } from '@hypersync/manifest';
import type { NewMember } from './cluster-files.ts';
import { readBytes } from './files.ts';

/** Who a folder of `hypersync certs` is for already. */
export interface PresentMembers {
  readonly members: readonly NewMember[];
  /** As their configurations have it; null where nobody is there, or it was left open. */
  readonly mechanism: string | null;
}

/** A newcomer has to know the others, who need not be named again. Throws HS-1007 for a configuration that is wrong. */
export function membersIn(folder: string, except: ReadonlySet<string>, offer: MechanismOffer): PresentMembers {
  const ids = readdirSync(folder).filter(
    (id) => !except.has(id) && ['node.yaml', 'signing.key'].every((name) => existsSync(join(folder, id, name))),
  );
  const configurations = ids.map((id) => {
    const path = join(folder, id, 'node.yaml');
    const file = { path, bytes: readBytes(path, LIMITS.configBytes) };
    return readNodeConfiguration({ file, environment: {}, flags: {}, cwd: folder }, offer);
  });
  // Each knows where the others are; of itself it only knows where it listens.
  const addresses = new Map(configurations.flatMap(({ peers }) => peers.map(({ id, address }) => [id, address])));
  const members = configurations.map(({ nodeId: id, bindAddress, clientAddress, apiAddress }) => ({
    id,
    address: addresses.get(id) ?? bindAddress,
    clientAddress,
    apiAddress,
    signingKey: Buffer.from(readBytes(join(folder, id, 'signing.key'), LIMITS.keyFileBytes)).toString(),
    joins: false,
  }));
  return { members, mechanism: configurations[0]?.protocol.type ?? null };
}
