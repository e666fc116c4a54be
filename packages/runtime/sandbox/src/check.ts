/** @file Runs the check of a plugin (see prelude/check/scenarios.ts) for callers that have only its bytes. */
import { codes, HyperSyncError, isHyperSyncError } from '@hypersync/base';
import { AbiWriter, encodeInit, encodeValue, type MechanismInit } from '@hypersync/interface';
import { NEWEST_FEATURE_VERSION, WARM_UP_ONLY, type CheckRequest, type Operation } from './abi.ts';
import type { PluginWorker, Realm } from './plugin-worker.ts';

/** A built plugin, with the settings that it runs with. */
export interface PluginBuild {
  /** The bundle, `plugin.mjs`. */
  readonly module: Uint8Array;
  readonly config: MechanismInit['config'];
}

/** A build to check on its own. */
export interface PluginCheck extends PluginBuild {
  /** How errors name the plugin. */
  readonly name: string;
  /** The number of members for which the settings are meant. The check adds members to a small cluster. @default 3 */
  readonly nodes?: number;
  /** The only format to check. By default, each of the build's formats is checked. */
  readonly format?: number;
}

/** A build to check in a cluster with the build that it replaces. */
export interface UpgradeCheck extends Omit<PluginCheck, 'config' | 'format'> {
  /** The build that this one replaces. The new build gets the same settings, translated by `currentSettings`. */
  readonly previous: PluginBuild;
  /** The newest feature version of the previous build, if it declares none. By default, it has no limit. */
  readonly featureVersion?: number;
}

/**
 * Checks a build in a simulated cluster.
 * @throws HS-2008 if it cannot be loaded, HS-2099 if it fails the check, or HS-2010 or HS-2011 if it ends the worker.
 */
export async function checkPlugin(worker: PluginWorker, check: PluginCheck): Promise<void> {
  const { name, module, config, nodes = 3, format = null } = check;
  await run(worker, 'checkBuild', [name, module], {
    config,
    nodes,
    format,
    previousConfig: {},
    featureVersion: NEWEST_FEATURE_VERSION,
  });
}

/**
 * Checks a build beside the previous one in a mixed cluster. Throws the errors of `checkPlugin`.
 *
 * A broken build must be replaceable. So if the previous build fails the check on its own, the new one only has to
 * accept its formats and settings, and the previous build's error is returned. Otherwise the result is null.
 *
 * @param open Returns a worker that is running. It is called again after a failure, which can end a worker.
 */
export async function checkUpgrade(open: () => PluginWorker, check: UpgradeCheck): Promise<HyperSyncError | null> {
  const { name, module, previous, nodes = 3, featureVersion: limit = Infinity } = check;
  const featureVersion = Math.min(limit, NEWEST_FEATURE_VERSION);
  const request = { config: {}, nodes, format: null, previousConfig: previous.config, featureVersion };
  const builds = [name, module, previous.module] as const;
  const failure = await failureOf(run(open(), 'checkUpgrade', builds, request));
  if (failure === null) return null;
  const fault = await failureOf(checkPlugin(open(), { name, nodes, ...previous }));
  if (fault === null) throw failure;
  if (fault.code === codes.pluginCheckFailed) await run(open(), 'checkSuccession', builds, request);
  return fault;
}

/**
 * Prepares a realm for an epoch. Both a check and a warm-up leave the plugin's code compiled; a warm-up is shorter.
 * @throws HS-2099 if the plugin fails the check, or HS-2010 or HS-2011 if it ends the worker.
 */
export async function rehearse(realm: Realm, init: MechanismInit, purpose: 'check' | 'warm-up'): Promise<void> {
  const writer = new AbiWriter(Number.MAX_SAFE_INTEGER, 4096);
  encodeInit(writer, init, new Map(purpose === 'check' ? [] : [[WARM_UP_ONLY, new Uint8Array()]]));
  await realm.call('rehearse', writer.written());
}

async function failureOf(running: Promise<void>): Promise<HyperSyncError | null> {
  try {
    await running;
    return null;
  } catch (thrown) {
    if (isHyperSyncError(thrown)) return thrown;
    throw thrown;
  }
}

async function run(
  worker: PluginWorker,
  operation: Operation,
  builds: Readonly<Parameters<PluginWorker['open']>>,
  request: CheckRequest,
): Promise<void> {
  const realm = await worker.open(...builds);
  const writer = new AbiWriter(1024 * 1024);
  encodeValue(writer, request);
  try {
    await realm.call(operation, writer.written());
  } finally {
    await realm.release(new HyperSyncError(codes.clusterStopped, 'The check has finished.'));
  }
}
