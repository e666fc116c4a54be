/** @file Asks each plugin whether it accepts the settings that it is about to be released with. */
import { spawnSync } from 'node:child_process';
import { codes, HyperSyncError } from '@hypersync/base';
import { tierName, type TierId } from '@hypersync/manifest';
import { pluginModuleIn } from '../build/tarball.ts';
import { isQuarantined } from '../tree/catalog-state.ts';
import { packagePath } from '../tree/npm-metadata.ts';
import { readListed, type Draft } from './draft.ts';
import type { Lineup, PlacedPlugin } from './lineup.ts';
import { settingsIn } from './placement.ts';

/** One plugin, with each distinct configuration that it has in a release. */
interface Trial {
  readonly id: string;
  readonly code: string;
  readonly nodes: number;
  readonly settings: readonly { readonly tier: TierId; readonly config: unknown }[];
}

interface Rejection {
  readonly id: string;
  readonly tier: TierId;
  readonly problem: string;
}

const TIMEOUT_MS = 120_000;

/** The program of the child process. It reads the trials, and prints the rejections as its last line. */
const PROGRAM = `
import { json } from 'node:stream/consumers';
const rejections = [];
for (const { id, code, nodes, settings } of await json(process.stdin)) {
  for (const { tier, config } of settings) {
    try {
      const plugin = (await import('data:text/javascript;base64,' + code)).default;
      for (const { key, reason } of plugin.validateConfig?.(config, nodes) ?? [])
        rejections.push({ id, tier, problem: key + ': ' + reason });
    } catch (error) {
      rejections.push({ id, tier, problem: String(error).slice(0, 200) });
    }
  }
}
process.stdout.write('\\n' + JSON.stringify(rejections), () => process.exit(0));`;

/**
 * Checks the plugins whose version or settings differ from those in `base`. The plugins run in a process without access
 * to files, because the publisher's own process holds the signing keys.
 * @throws HS-1792.
 */
export function checkSettings(draft: Draft, lineup: Lineup, base: Lineup | null): void {
  const trials = [...lineup.plugins].flatMap(([name, plugin]): Trial[] => {
    const { version, tarball } = plugin.artifact.entry;
    const old = base?.plugins.get(name);
    const isKnown = base !== null && old !== undefined && old.artifact.entry.version === version;
    const known = isKnown ? distinctSettings(base, old) : new Map<string, never>();
    const settings = [...distinctSettings(lineup, plugin)].filter(([key]) => !known.has(key)).map(([, value]) => value);
    if (settings.length === 0 || isQuarantined(draft.state, name, version)) return [];
    const code = pluginModuleIn(readListed(draft, packagePath(name, version, 'tgz'), tarball.sha512)).toString(
      'base64',
    );
    return [{ id: `${name}@${version}`, code, nodes: plugin.placement.profile.minNodes, settings }];
  });
  const lines = run(trials).map(
    ({ id, tier, problem }) => `${id} rejects its settings in ${tierName(tier)}: ${problem}`,
  );
  if (lines.length > 0) throw new HyperSyncError(codes.settingsRejected, `${lines.slice(0, 5).join('; ')}.`);
}

function distinctSettings(
  { tiers }: Lineup,
  { placement }: PlacedPlugin,
): ReadonlyMap<string, Trial['settings'][number]> {
  const entries = tiers
    .filter(({ tier }) => placement.tiers.includes(tier))
    .map(({ tier }) => {
      const config = settingsIn(placement, tier);
      return [JSON.stringify([placement.profile.minNodes, config]), { tier, config }] as const;
    });
  // The lowest tier that has a configuration stands for it.
  return new Map(entries.toReversed());
}

function run(trials: readonly Trial[]): readonly Rejection[] {
  if (trials.length === 0) return [];
  const { status, stdout, error } = spawnSync(
    process.execPath,
    ['--permission', '--input-type=module', '--eval', PROGRAM],
    { input: JSON.stringify(trials), env: {}, encoding: 'utf8', timeout: TIMEOUT_MS },
  );
  // The last line is the result that `PROGRAM` prints. Earlier lines may come from a plugin.
  if (status === 0) return JSON.parse(stdout.slice(stdout.lastIndexOf('\n'))) as Rejection[];
  const names = trials.map(({ id }) => id).join(', ');
  throw new HyperSyncError(codes.settingsRejected, `Checking the settings of ${names} did not finish.`, {
    hint: 'Make sure that the plugin loads and validates its settings promptly.',
    cause: error,
  });
}
