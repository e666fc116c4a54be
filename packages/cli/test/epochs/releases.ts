/** @file Other releases of a mechanism, and the hosts of a simulated cluster that install them. */
import { currentSettings, type Descriptor, type MechanismInit, type MechanismPlugin } from '@hypersync/interface';
import { mechanismsAt, type Build, type Installed } from '../../../../test/world/mechanisms.ts';
import type { ServedCluster, SimulatedMember } from '../../../../test/world/served-cluster.ts';
import { followDefaults } from '../../../runtime/host/src/service/follow-defaults.ts';

export const release = (id: string, build: Build, others: readonly string[] = []): Promise<Installed> =>
  mechanismsAt([id, ...others], { builds: { [id]: build } });

/** What each plugin of a test was last created with. */
export type Inits = Map<string, MechanismInit>;

/**
 * Returns version 2.0.0 of a plugin. It accepts only the current names of its settings and those in `added`, and
 * passes them to the original under their former names.
 */
export function secondVersion(
  fields: Partial<Descriptor>,
  { inits = new Map(), added = [] }: { readonly inits?: Inits; readonly added?: readonly string[] } = {},
): (plugin: MechanismPlugin) => MechanismPlugin {
  const former = Object.entries(fields.formerSettings ?? {});
  const back = former.flatMap(([old, name]) => (name === null ? [] : [[name, old]]));
  const formerSettings = Object.fromEntries([...back, ...added.map((name) => [name, null])]);
  const original = (config: MechanismInit['config']) => currentSettings({ formerSettings }, config);
  return (plugin) => ({
    ...plugin,
    descriptor: { ...plugin.descriptor, version: '2.0.0', ...fields },
    validateConfig: (config, nodes) => [
      ...former.filter(([key]) => key in config).map(([key]) => ({ key, allowed: 'nothing', reason: 'it is unknown' })),
      ...plugin.validateConfig(original(config), nodes),
    ],
    create(init, image) {
      inits.set(init.self, init);
      return plugin.create({ ...init, config: original(init.config) }, image);
    },
  });
}

/** The hosts of a cluster. Their nodes follow the vendor's defaults, as under `hypersync serve`. */
export class Hosts implements Disposable {
  readonly warnings: string[] = [];
  readonly #cluster: ServedCluster;
  readonly #following = new Map<string, Disposable>();

  constructor(cluster: ServedCluster) {
    this.#cluster = cluster;
  }

  /** Restarts members on a release, one at a time. */
  async install(installed: Installed, members: readonly SimulatedMember[] = this.#cluster.members): Promise<void> {
    const log = { info: () => {}, warn: (_: unknown, message?: string) => void this.warnings.push(message!) };
    for (const member of members) {
      this.#following.get(member.id)?.[Symbol.dispose]();
      await member.stop();
      this.#cluster.world.host(member.id).installed = installed;
      await member.start();
      this.#following.set(member.id, followDefaults(member.node, { log, audit: null }));
      await member.untilConnected();
    }
  }

  [Symbol.dispose](): void {
    for (const following of this.#following.values()) following[Symbol.dispose]();
  }
}
