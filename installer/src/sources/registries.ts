import { codes, HyperSyncError, LIMITS } from '@hypersync/base';
import { TIERS } from '@hypersync/manifest';
import {
  isUnknownPath,
  parseCertificates,
  secretOf,
  type Registry,
  type RegistryOptions,
} from '@hypersync/registry-client';
import type { Context } from '../context.ts';
import { readInput } from '../input-file.ts';
import { readRegistryToken } from './token.ts';

/** Two clients for the same registry: one without the license and one with it. */
export interface Registries {
  /** The client for public metadata. The license is sent only where it is required. */
  readonly open: Registry;
  readonly entitled: Registry;
  /** The release that an offline bundle says it holds. */
  readonly bundled?: number;
}

export type RegistryKind = 'auto' | 'hypersync' | 'npm';

/** Opens the registry's two clients, or the offline bundle if the settings name one. */
export async function openRegistries(
  context: Context,
  at: {
    readonly address: string;
    readonly token: string | null;
    readonly kind: RegistryKind;
    /** Whether to keep partial downloads in the installation so that they can be resumed. */
    readonly resume: boolean;
  },
): Promise<Registries> {
  if (context.settings.offline !== null) {
    const { openOfflineBundle } = await import('./offline-bundle.ts');
    const bundle = openOfflineBundle(context, context.settings.offline, at.address);
    return { open: bundle, entitled: bundle, bundled: bundle.release };
  }
  const { address, token } = at;
  const { environment, settings, store, report } = context;
  const own = await readRegistryToken(context);
  const secret = own ?? (token === null ? null : secretOf(token));
  const common = { address, ...networkOptions(context) };
  const unpack = async (tarball: Uint8Array) =>
    (await import('./unpack.ts')).unpackTarball(tarball, `the metadata package of ${address}`);
  const open = await environment.openRegistry({ ...common, kind: at.kind, token: own, partials: null }, unpack);
  if (open.kind === 'npm') report.progress({ event: 'note', message: `${address} is an npm registry` });
  // A standard npm registry authenticates its own accounts and does not understand licenses.
  const credential = open.kind === 'npm' ? own : secret;
  const entitled = await environment.openRegistry(
    { ...common, kind: open.kind, token: credential, partials: at.resume ? `${store.root}/partial` : null },
    unpack,
  );
  const isAssumed = at.kind === 'hypersync' && settings.registryKind === 'auto';
  return { open: isAssumed ? withUnknownPathsMissing(open) : open, entitled };
}

/** A pause this long would look like a hang without a note. */
const NOTICEABLE_PAUSE_MS = 2000;

function networkOptions({ environment, settings, report }: Context): Partial<RegistryOptions> {
  const { ca, network } = settings;
  return {
    ...(ca === null ? {} : { ca: parseCertificates(readInput(environment, ca, LIMITS.certificateBundleBytes), ca) }),
    network,
    signal: environment.interrupted,
    environment: environment.env,
    onRetry({ code, message, details }, pauseMs) {
      const timedOut = code === codes.registryTimeout || details['reason'] === 'ETIMEDOUT';
      if (timedOut || pauseMs >= NOTICEABLE_PAUSE_MS)
        report.progress({ event: 'note', message: `${message} Trying again in ${Math.ceil(pauseMs / 1000)} s.` });
    },
  };
}

/**
 * Wraps a registry that is only assumed to be a HyperSync registry. An npm registry refuses the TUF paths in many ways.
 * Reporting all of them as missing metadata makes the caller detect the kind, which also finds the real cause.
 */
function withUnknownPathsMissing(registry: Registry): Registry {
  return {
    ...registry,
    metadata: (path, maxBytes) =>
      registry.metadata(path, maxBytes).catch((cause: unknown) => {
        if (!isUnknownPath(cause)) throw cause;
        throw new HyperSyncError(codes.metadataMissing, `The registry has no ${path}.`, { cause, details: { path } });
      }),
  };
}

/** Returns the client for a TUF path. Only a tier's targets are fetched with the license. */
export function registryFor(path: string, { open, entitled }: Registries): Registry {
  const [top, folder] = path.split('/');
  return top === 'targets' && TIERS.some((tier) => tier === folder) ? entitled : open;
}

/** Closes both clients. A failure to close is ignored, because it cannot affect what was already verified. */
export async function closeRegistries({ open, entitled }: Registries): Promise<void> {
  await Promise.allSettled([open.close(), entitled.close()]);
}
