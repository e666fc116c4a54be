/** @file `@hypersync/runtime/testing`: the code of `@hypersync/testing`, which adds a signed release to it. */
import { codes, HyperSyncError } from '@hypersync/base';
import { checkOptions, type OptionRules } from '@hypersync/base/options';
import { openCarriedRelease, type StateMachine } from '@hypersync/host';
import { anchor } from '../anchor.ts';
import { checkIn, type SampleCommand } from './testing/check.ts';
import { TestCluster, type TestClusterOptions } from './testing/cluster.ts';

export type { SampleCommand, TestCluster, TestClusterOptions };

const CLUSTER_OPTIONS: OptionRules<TestClusterOptions> = {
  stateMachine: 'function?',
  members: 'integer?',
  mechanism: 'string?',
  config: 'object?',
  host: 'object?',
};

const CHECK_OPTIONS: OptionRules<{ queries?: readonly string[] }> = { queries: 'array?' };

/**
 * Starts a cluster in this process, and resolves once all its members are ready.
 *
 * @throws HS-2012 to HS-2016 if the tier or the mechanism does not allow this cluster.
 */
export async function startTestCluster(options: TestClusterOptions = {}): Promise<TestCluster> {
  checkOptions('startTestCluster', options, CLUSTER_OPTIONS);
  if (options.host !== undefined) return TestCluster.start(options.host, options);
  throw new HyperSyncError(codes.invalidArgument, 'The runtime alone has no mechanisms for a test cluster.', {
    hint: 'Import startTestCluster() from @hypersync/testing, or pass the option host.',
  });
}

/**
 * Checks that a state machine is deterministic and that its snapshots hold its whole state, under each of its versions.
 *
 * @param create Returns a new, empty state machine on every call.
 * @param options `queries` are passed to `read` after each command.
 * @throws HS-2450, which names the first command that differed.
 */
export async function checkStateMachine(
  create: () => StateMachine,
  commands: readonly SampleCommand[],
  options: { readonly queries?: readonly string[] } = {},
): Promise<void> {
  checkOptions('checkStateMachine', options, CHECK_OPTIONS);
  await checkIn(globalThis, create, commands, options.queries);
}

/**
 * Returns the exports of `@hypersync/testing`.
 *
 * @param release The path of the release that the package carries.
 * @param globals The globals of the tests, which under Jest are not those of this module.
 * @internal
 */
export function testingWith(
  release: string,
  globals: typeof globalThis,
): { readonly checkStateMachine: typeof checkStateMachine; readonly startTestCluster: typeof startTestCluster } {
  return {
    async checkStateMachine(create, commands, options = {}) {
      checkOptions('checkStateMachine', options, CHECK_OPTIONS);
      await checkIn(globals, create, commands, options.queries);
    },
    async startTestCluster(options = {}) {
      checkOptions('startTestCluster', options, CLUSTER_OPTIONS);
      return TestCluster.start(options.host ?? (await openCarriedRelease(release, anchor)), options);
    },
  };
}
