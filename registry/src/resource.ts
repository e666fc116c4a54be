import { BUNDLE_KINDS, TIERS, type BundleKind, type TierId } from '@hypersync/manifest';

/** The resource that a URL refers to, before any existence or access check. */
export type Resource =
  | { readonly kind: 'ping' | 'whoami' | 'keys' | 'search' | 'audit' | 'install-script' | 'unknown' }
  /** Without a digest, it is the platform's current installer. */
  | { readonly kind: 'installer'; readonly platform: string; readonly sha512: string | null }
  | { readonly kind: 'packument' | 'dist-tags'; readonly name: string }
  | { readonly kind: 'version'; readonly name: string; readonly version: string }
  | { readonly kind: 'attestations'; readonly name: string; readonly version: string }
  | { readonly kind: 'tarball'; readonly name: string; readonly file: string }
  /** `base` is the package's name without its scope. `additional` is absent for the main bundle. */
  | { readonly kind: 'bundle'; readonly base: string; readonly version: string; readonly additional?: BundleKind }
  | { readonly kind: 'tuf-metadata'; readonly file: string }
  | { readonly kind: 'tuf-target'; readonly tier: TierId | null; readonly file: string };

/** A parsed request target. */
export interface Address {
  readonly resource: Resource;
  /** The tier in a `/tiers/<slug>/` prefix, or null if there is none. */
  readonly view: TierId | null;
  readonly query: URLSearchParams;
}

const BASE = '[a-z0-9][a-z0-9-]{0,100}';
const NAME = `@[a-z0-9][a-z0-9-]{0,63}/${BASE}`;
const VERSION = String.raw`(?:\d{1,10}\.\d{1,10}\.\d{1,10}(?:-[0-9A-Za-z.-]{1,48})?)`;
const FILE = '[a-z0-9][A-Za-z0-9.-]{0,200}';
const HEX = '[0-9a-f]{128}';
const INSTALLER = 'hyper-install-([a-z0-9-]{1,32})';
const TIER_FILE = '(?:manifest|notes|releases|releases-\\d{1,8})';

type Capture = (parts: readonly string[]) => Resource;

/** All routes. The patterns are anchored and case-sensitive, and anything that matches none is `unknown`. */
const ROUTES: readonly (readonly [RegExp, Capture])[] = [
  [/^-\/ping$/, () => ({ kind: 'ping' })],
  [/^-\/whoami$/, () => ({ kind: 'whoami' })],
  [/^-\/npm\/v1\/keys$/, () => ({ kind: 'keys' })],
  [/^-\/v1\/search$/, () => ({ kind: 'search' })],
  [/^-\/npm\/v1\/security\/advisories\/bulk$/, () => ({ kind: 'audit' })],
  [/^install\.sh$/, () => ({ kind: 'install-script' })],
  [new RegExp(`^${INSTALLER}$`), ([platform = '']) => ({ kind: 'installer', platform, sha512: null })],
  [
    new RegExp(`^-/hypersync/tuf/targets/(${HEX})\\.${INSTALLER}$`),
    ([sha512 = '', platform = '']) => ({ kind: 'installer', platform, sha512 }),
  ],
  [new RegExp(`^(${NAME})$`), ([name = '']) => ({ kind: 'packument', name })],
  [new RegExp(`^(${NAME})/(${VERSION}|latest)$`), ([name = '', version = '']) => ({ kind: 'version', name, version })],
  [new RegExp(`^(${NAME})/-/(${FILE})$`), ([name = '', file = '']) => ({ kind: 'tarball', name, file })],
  [new RegExp(`^-/package/(${NAME})/dist-tags$`), ([name = '']) => ({ kind: 'dist-tags', name })],
  [
    new RegExp(`^-/npm/v1/attestations/(${NAME})@(${VERSION})$`),
    ([name = '', version = '']) => ({ kind: 'attestations', name, version }),
  ],
  // Additional bundles are matched before the main bundle, because a prerelease version could absorb their kind.
  [
    new RegExp(`^-/hypersync/bundles/(${BASE})-(${VERSION})\\.(${BUNDLE_KINDS.join('|')})\\.sigstore\\.json$`),
    ([base = '', version = '', kind = '']) => ({ kind: 'bundle', base, version, additional: kind as BundleKind }),
  ],
  // Package names contain no dots, so the boundary between name and version is unambiguous.
  [
    new RegExp(`^-/hypersync/bundles/(${BASE})-(${VERSION})\\.sigstore\\.json$`),
    ([base = '', version = '']) => ({ kind: 'bundle', base, version }),
  ],
  [
    /^-\/hypersync\/tuf\/metadata\/((?:\d{1,10}\.(?:root|snapshot|targets|tier-[a-z-]{1,20})|timestamp)\.json)$/,
    ([file = '']) => ({ kind: 'tuf-metadata', file }),
  ],
  [
    new RegExp(`^-/hypersync/tuf/targets/(${HEX}\\.[a-z_-]{1,40}\\.json)$`),
    ([file = '']) => ({ kind: 'tuf-target', tier: null, file }),
  ],
  [
    new RegExp(`^-/hypersync/tuf/targets/(${TIERS.join('|')})/(${HEX}\\.${TIER_FILE}\\.json)$`),
    ([tier = '', file = '']) => ({ kind: 'tuf-target', tier: tier as TierId, file }),
  ],
];

const LONGEST_ADDRESS = 1024;
const UNKNOWN: Resource = { kind: 'unknown' };

/**
 * Parses a raw request target. It decodes only `%40` and the `%2f` between scope and name, as npm and pnpm send them.
 * Any other encoding, doubled slash, dot segment or upper-case name is `unknown` and is treated as a missing package,
 * so that no alternative spelling can bypass the access check (attack N23).
 */
export function parseAddress(target: string): Address {
  const at = target.indexOf('?');
  const query = new URLSearchParams(at < 0 || target.length > 2 * LONGEST_ADDRESS ? '' : target.slice(at + 1));
  const path = (at < 0 ? target : target.slice(0, at))
    .replaceAll(/%40/g, '@')
    .replaceAll(/(\/@[a-z0-9-]+)%2[fF]/g, '$1/');
  if (path.length > LONGEST_ADDRESS || !path.startsWith('/')) return { resource: UNKNOWN, view: null, query };
  const tier = new RegExp(`^/tiers/(${TIERS.join('|')})/`).exec(path);
  const rest = tier === null ? path.slice(1) : path.slice(tier[0].length);
  return { resource: resourceAt(rest), view: tier === null ? null : (tier[1] as TierId), query };
}

function resourceAt(path: string): Resource {
  for (const [pattern, capture] of ROUTES) {
    const match = pattern.exec(path);
    if (match !== null) return capture(match.slice(1));
  }
  return UNKNOWN;
}
