import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { TierId } from '@hypersync/manifest';
import { createFakeVendor } from '@hypersync/testkit';
import type { Release } from './vendor.ts';

/** One command under test: how to prepare its initial state, and the states that an interruption may leave. */
export interface Scenario {
  readonly name: 'install' | 'upgrade' | 'rollback' | 'gc' | 'failing upgrade';
  /** Commands that prepare the root, each against one of the releases. */
  readonly before: readonly { readonly release: Release; readonly argv: readonly string[] }[];
  readonly release: Release;
  /** The command under test, which must be idempotent. */
  readonly argv: readonly string[];
  /** The generations that may be active after an interruption. Null means none. */
  readonly old: number | null;
  readonly new: readonly number[];
  /** The self-test outcome of the interrupted command. That of the repeated command always passes. */
  readonly selfTest: 'passes' | 'fails';
  /** Trees in the store once the command has been finished. */
  readonly trees: number;
}

/**
 * Creates a vendor with two releases that differ in one plugin, and a scenario for each command that changes an
 * installation. The license is written to `box`.
 */
export async function makeScenarios(
  box: string,
  tier: TierId,
  mechanisms: readonly string[],
): Promise<readonly Scenario[]> {
  const [changed = 'gossip'] = mechanisms;
  const vendor = await createFakeVendor({ tiers: [tier], mechanisms });
  const moment = (): Release => ({
    anchor: vendor.anchor,
    now: vendor.now,
    metadata: new Map(vendor.repository.files),
    artifacts: new Map(vendor.artifacts),
  });
  const first = moment();
  await vendor.addPlugin(changed, '1.1.0');
  vendor.publish();
  const second = moment();
  const license = join(box, `${tier}.license.jwt`);
  writeFileSync(license, await vendor.license(tier));
  const install = { release: first, argv: ['--tier', tier, '--license', license] };
  const upgrade = { release: second, argv: ['upgrade'] };
  const whole = mechanisms.length + 1;
  return [
    { name: 'install', before: [], ...install, old: null, new: [1], selfTest: 'passes', trees: whole },
    { name: 'upgrade', before: [install], ...upgrade, old: 1, new: [2], selfTest: 'passes', trees: whole + 1 },
    {
      name: 'rollback',
      before: [install, upgrade],
      release: second,
      argv: ['rollback', '--to', '1'],
      old: 2,
      new: [1],
      selfTest: 'passes',
      trees: whole + 1,
    },
    {
      name: 'gc',
      before: [install, upgrade],
      release: second,
      argv: ['prune', '--keep', '0'],
      old: 2,
      new: [2],
      selfTest: 'passes',
      trees: whole,
    },
    // The generation fails its self-test and is rolled back. The next command may complete it or write another.
    {
      name: 'failing upgrade',
      before: [install],
      release: second,
      // Without the channel, the next command would leave the failed release alone.
      argv: ['upgrade', '--channel', 'stable'],
      old: 1,
      new: [2, 3],
      selfTest: 'fails',
      trees: whole + 1,
    },
  ];
}
