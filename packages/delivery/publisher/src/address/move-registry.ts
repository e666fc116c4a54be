import { REGISTRY_ADDRESS_TARGET } from '@hypersync/manifest';
import { parseAddress, type Secret } from '@hypersync/registry-client';
import { deferralOf } from '../ceremony/deferral.ts';
import { changeCatalog, type ChangeOptions } from '../publication/change-catalog.ts';
import { readHeads } from '../tree/tuf-author.ts';
import { checkNewFacts, writeFacts, type Workspace } from '../workspace.ts';
import { signedAddress } from './signed-address.ts';

/** The outcome of {@link moveRegistry}. */
export interface RegistryMove {
  readonly address: string;
  /** The addresses from which hosts are sent to the new one. */
  readonly former: readonly string[];
  /** Whether the tree has changed. */
  readonly written: boolean;
}

/**
 * Signs a new address for the registry, and then saves it in `vendor.json`. Repeating it completes an interrupted move.
 * @throws HS-1405 for an address that installers would refuse.
 */
export async function moveRegistry(
  workspace: Workspace,
  passphrase: Secret | null,
  { url, ...options }: ChangeOptions & { readonly url: string },
): Promise<RegistryMove> {
  const address = parseAddress(url).href.replace(/\/+$/, '');
  const moved = { ...workspace, registry: address };
  checkNewFacts(moved);
  let former: readonly string[] = [];
  const { written } =
    readHeads(workspace.paths.tree).timestamp === null
      ? { written: false }
      : await changeCatalog(moved, passphrase, options, async (state) => {
          const signed = signedAddress(state);
          const used = new Set([...(signed?.former ?? []), signed?.address ?? workspace.registry]);
          former = [...used].filter((one) => new URL(one).href !== new URL(address).href);
          if (former.length === 0) return { state, artifacts: [], isRoutine: true };
          const text = JSON.stringify({ schemaVersion: 1, kind: 'registry-address', address, former });
          const targets = { ...state.targets, [REGISTRY_ADDRESS_TARGET]: text };
          return { state: { ...state, targets }, artifacts: [], isRoutine: true };
        });
  // A ceremony may still be abandoned, so the address is saved when the command is repeated after it.
  if (options.dryRun !== true && deferralOf(workspace) === undefined) writeFacts(workspace.directory, moved);
  return { address, former, written };
}
