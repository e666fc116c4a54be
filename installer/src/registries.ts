import { TIERS } from '@hypersync/manifest';
import { readSecretFile, secretOf, type Registry, type Secret } from '@hypersync/registry-client';
import type { Context } from './context.ts';
import { readInputText } from './input-file.ts';

/** Two clients for the same registry: one without the license and one with it. */
export interface Registries {
  /** The client for public metadata. The license is sent only where it is required. */
  readonly open: Registry;
  readonly entitled: Registry;
}

export type RegistryKind = 'auto' | 'hypersync' | 'npm';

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
    return { open: bundle, entitled: bundle };
  }
  const { address, token } = at;
  const { environment, settings, store, report } = context;
  const own = settings.tokenFile === null ? null : await readSecretFile(settings.tokenFile);
  const secret: Secret | null = own ?? (token === null ? null : secretOf(token));
  const ca = settings.ca === null ? {} : { ca: await readText(context, settings.ca) };
  const common = { address, ...ca, signal: environment.interrupted, environment: environment.env };
  const unpack = async (tarball: Uint8Array) =>
    (await import('./unpack.ts')).unpackTarball(tarball, `the metadata package of ${address}`);
  const open = await environment.openRegistry({ ...common, kind: at.kind, token: own, partials: null }, unpack);
  if (open.kind === 'npm') report.progress({ event: 'note', message: `${address} is an npm registry` });
  // A standard npm registry authenticates its own accounts and does not understand licenses.
  const token_ = open.kind === 'npm' ? own : secret;
  const entitled = await environment.openRegistry(
    { ...common, kind: open.kind, token: token_, partials: at.resume ? `${store.root}/partial` : null },
    unpack,
  );
  return { open, entitled };
}

export function registryFor(path: string, { open, entitled }: Registries): Registry {
  const [top, folder] = path.split('/');
  return top === 'targets' && TIERS.some((tier) => tier === folder) ? entitled : open;
}

export async function closeRegistries({ open, entitled }: Registries): Promise<void> {
  await Promise.allSettled([open.close(), entitled.close()]);
}

async function readText({ environment }: Context, path: string): Promise<string> {
  return readInputText(environment, path, 1 << 20);
}
