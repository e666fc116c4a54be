/** @file The catalog as an installation knows it: the compiled-in one, corrected by the signed tier manifest. */
import { readFileSync } from 'node:fs';
import { isHyperSyncError } from '@hypersync/base';
import type { Host } from '@hypersync/host';
import {
  parseTierManifest,
  tierName,
  withDescriptors,
  withSignedManifest,
  type Catalog,
  type MechanismCapabilities,
  type TierId,
  type TierManifest,
} from '@hypersync/manifest';
import { readDescriptor } from '@hypersync/manifest/descriptor';
import type { Context } from './context.ts';

type Descriptor = ReturnType<Host['plugin']>['descriptor'];

/** Returns the catalog of a verified generation. */
export function catalogOfHost(compiled: Catalog, host: Host): Catalog {
  return installedCatalog(compiled, host.manifest, (id) =>
    host.mechanisms.some((one) => one.id === id) ? host.plugin(id).descriptor : null,
  );
}

/**
 * Returns the catalog of the active generation, or the compiled-in one if there is none. It does not verify the
 * generation, which is slow, so limits must be enforced from a `Host`.
 */
export function activeCatalog({ environment, root }: Pick<Context, 'environment' | 'root'>): Catalog {
  const compiled = environment.catalog();
  const source = `${root}/current/manifest.json`;
  const bytes = root === null ? null : readIfPossible(source);
  if (bytes === null) return compiled;
  return installedCatalog(compiled, parseTierManifest(bytes, source), (id) =>
    findDescriptor(`${root}/current/plugins/${id}/descriptor.json`),
  );
}

/** A damaged descriptor counts as missing. Verification reports it, and it must not stop commands such as `status`. */
function findDescriptor(path: string): Descriptor | null {
  const file = readIfPossible(path);
  try {
    return file === null ? null : readDescriptor(file, path).descriptor;
  } catch (thrown) {
    if (isHyperSyncError(thrown)) return null;
    throw thrown;
  }
}

function installedCatalog(
  compiled: Catalog,
  manifest: TierManifest,
  descriptorOf: (id: string) => Descriptor | null,
): Catalog {
  const signed = withSignedManifest(compiled, manifest, (id) => {
    const descriptor = descriptorOf(id);
    return descriptor === null ? null : capabilitiesOf(descriptor);
  });
  return withDescriptors(signed, descriptorOf);
}

/** Says that facts about other tiers may be out of date, unless `shown` is the installed tier. */
export function noteOtherTiers({ report }: Context, { installed }: Catalog, shown: TierId | null): void {
  if (installed === undefined || installed.tier === shown) return;
  report.note(
    `Note: only the installed tier, ${tierName(installed.tier)}, is described by its signed manifest. Other tiers are shown as they were when this runtime was built, and your vendor may have changed them.`,
  );
}

function readIfPossible(path: string): Buffer | null {
  try {
    return readFileSync(path);
  } catch {
    // Commands such as `status` must work in a damaged or private installation. Verification reports the error.
    return null;
  }
}

function capabilitiesOf({ faults, timing, finality, reads, capabilities }: Descriptor): MechanismCapabilities {
  return {
    faults: faults.model,
    tolerates: toleranceOf(faults.liveness.numerator / faults.liveness.denominator),
    timing,
    finality,
    leader: capabilities.leader,
    linearizable: reads.includes('linearizable'),
    weights: capabilities.weights,
  };
}

/** Rounds a share of faulty voting weight down to the catalog's terms. */
function toleranceOf(share: number): MechanismCapabilities['tolerates'] {
  if (share >= 1) return 'any';
  if (share >= 1 / 2) return 'under-half';
  return share >= 1 / 3 ? 'under-third' : 'none';
}
