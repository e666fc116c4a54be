import { codes, HyperSyncError } from '@hypersync/base';
import { validateMechanismConfig } from '@hypersync/host';
import { offeredMechanism, parseTier, tierCovers, tierName } from '@hypersync/manifest';
import { nodesDirOf, writeSelection } from '@hypersync/server/configuration';
import { canonicalSettings } from '@hypersync/settings';
import type { Selection } from '@hypersync/api';
import { activeCatalog, noteOtherTiers } from '../catalog.ts';
import { jsonObjectFlag, type Context } from '../context.ts';
import { namedApis, ownNode, remotesOf, type NodeFlags } from '../remote/endpoints.ts';
import { withInstallation } from '../installation.ts';
import { shellCommand } from '../shell-command.ts';

export interface SelectFlags extends NodeFlags {
  readonly protocolConfig?: string;
}

/**
 * Selects the initial mechanism of a cluster that has not formed. A running cluster responds with the equivalent
 * migration command. Without a node to ask, it sets the installation's default.
 * @param tier A tier that must include the mechanism.
 */
export async function select(context: Context, flags: SelectFlags, mechanism: string, tier?: string): Promise<number> {
  if (tier !== undefined) requireInTier(context, mechanism, tier);
  const { protocolConfig: json } = flags;
  const config = json === undefined ? {} : canonicalSettings(jsonObjectFlag(json, '--protocol-config'));
  const wanted = { mechanism, config: config as Selection['config'] };
  const hasNode = namedApis(context, flags) !== null || ownNode(context, flags) !== null;
  if (!hasNode && context.root !== null) return selectForInstallation(context, wanted);
  const selected: { readonly api: string; readonly effect: string }[] = [];
  for (const remote of remotesOf(context, flags)) {
    const { effect } = await remote.call('selectMechanism', { body: wanted });
    selected.push({ api: remote.address, effect });
  }
  const lines = selected.map(({ api, effect }) =>
    effect === 'unchanged'
      ? `The node at ${api} already runs ${mechanism}.`
      : `The node at ${api} will start with ${mechanism}.`,
  );
  context.report.result({ schemaVersion: 1, kind: 'selection', mechanism, nodes: selected }, lines.join('\n'));
  if (selected.some(({ effect }) => effect === 'at-forming'))
    context.report.note('Select the same mechanism on every member. --api accepts several URLs, separated by commas.');
  return 0;
}

/** @throws HS-2309 if the tier does not include the mechanism. */
function requireInTier(context: Context, id: string, name: string): void {
  const tier = parseTier(name);
  const catalog = activeCatalog(context);
  const { title, firstTier } = offeredMechanism(catalog, id);
  if (tierCovers(tier, firstTier)) return;
  noteOtherTiers(context, catalog, firstTier);
  const message = `${title} requires the ${tierName(firstTier)} tier, and ${tierName(tier)} does not include it.`;
  throw new HyperSyncError(codes.mechanismNotInTier, message, {
    hint: `To see the mechanisms of that tier, run: ${shellCommand(['list', tierName(tier)])}`,
  });
}

/** A service reads the file as another user, so the umask must not apply. */
function shareSelection(directory: string, selection: Selection): void {
  const umask = process.umask(0o022);
  try {
    writeSelection(directory, selection);
  } finally {
    process.umask(umask);
  }
}

/** Stores the default for the nodes of this installation whose configuration names no mechanism. */
function selectForInstallation(context: Context, selection: Selection): Promise<number> {
  return withInstallation(context, undefined, async (host) => {
    const { mechanism, config } = selection;
    const size = host.plugin(mechanism).descriptor.faults.minNodes;
    const [problem] = await validateMechanismConfig(host, mechanism, config, size);
    if (problem !== undefined) {
      const message = `${mechanism} rejects ${problem.key}: it must be ${problem.allowed} (${problem.reason}).`;
      throw new HyperSyncError(codes.invalidMechanismConfig, message);
    }
    shareSelection(nodesDirOf(context.root), selection);
    context.report.result(
      { schemaVersion: 1, kind: 'selection', mechanism, nodes: [] },
      `New nodes of this installation will start with ${mechanism}, unless their configuration names a mechanism.`,
    );
    context.report.note('No running node was changed. To address one, pass --config or --api.');
    return 0;
  });
}
