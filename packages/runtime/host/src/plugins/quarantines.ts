import { codes, HyperSyncError } from '@hypersync/base';
import { yankOf, type ArtifactEntry, type RevocationList } from '@hypersync/manifest';

/** A package version that the vendor has recalled because it is unsafe to run. */
export interface Quarantine {
  /** The npm package name. */
  readonly name: string;
  readonly version: string;
  readonly reason: string;
  /** The version to use instead, if the vendor named one. */
  readonly replacement: string | null;
}

/** The packages of one generation, checked against the newest verified revocation list on this host. */
export class Quarantines {
  readonly #runtime: ArtifactEntry;
  readonly #reload: () => Promise<RevocationList | null>;
  #list: RevocationList;

  /** @param reload Returns the newest list, or null if it has not changed. */
  constructor(runtime: ArtifactEntry, list: RevocationList, reload: () => Promise<RevocationList | null>) {
    this.#runtime = runtime;
    this.#list = list;
    this.#reload = reload;
  }

  /** Returns the quarantines that forbid running a plugin: its own and the runtime's. */
  async affecting(plugin: ArtifactEntry): Promise<readonly Quarantine[]> {
    this.#list = (await this.#reload()) ?? this.#list;
    return [plugin, this.#runtime].flatMap((entry) => quarantineOf(entry, this.#list) ?? []);
  }

  /** @throws HS-1212 if the plugin or the runtime is quarantined. */
  async assertLoadable(plugin: ArtifactEntry): Promise<void> {
    const [quarantine] = await this.affecting(plugin);
    if (quarantine !== undefined) throw quarantineError(quarantine);
  }

  /** @throws HS-1212 if the list that is already in memory quarantines the plugin. */
  assertNotKnown(plugin: ArtifactEntry): void {
    const quarantine = quarantineOf(plugin, this.#list);
    if (quarantine !== null) throw quarantineError(quarantine);
  }
}

function quarantineOf({ name, version }: ArtifactEntry, list: RevocationList): Quarantine | null {
  const yank = yankOf(list, name, version);
  return yank?.level === 'quarantine' ? { name, version, reason: yank.reason, replacement: yank.replacement } : null;
}

/** Explains a quarantine to the operator. */
export function describeQuarantine({ name, version, reason, replacement }: Quarantine): string {
  const instead = replacement === null ? '' : ` Use ${replacement} instead.`;
  return `${name} ${version} is quarantined: ${reason.replace(/\.$/, '')}.${instead}`;
}

function quarantineError(quarantine: Quarantine): HyperSyncError {
  const { name, ...details } = quarantine;
  return new HyperSyncError(codes.versionQuarantined, describeQuarantine(quarantine), {
    hint: 'Run hyper-install upgrade to install a replacement. If there is none yet, use another mechanism.',
    details: { package: name, ...details },
  });
}
