import { codes, HyperSyncError } from '@hypersync/base';
import { releaseLabel } from '@hypersync/manifest';
import type { Secret } from '@hypersync/registry-client';
import type { ChangeOptions, ChangeResult } from '../publication/change-catalog.ts';
import type { Workspace } from '../workspace.ts';
import { changeReleases } from './change-releases.ts';
import { withCurrentSignatures, withRecord } from './draft.ts';
import { refusal, requireRelease, releasesOf } from './history.ts';
import { releaseLinesOf } from './release-lines/ancestry.ts';

/** The argument of {@link retireReleases}. */
export interface RetireRequest {
  /** The names or numbers of the releases. A name stands for every release that has it. */
  readonly releases: readonly string[];
  /** Also selects every release before this one that no channel points to and that is not required. */
  readonly before?: string | undefined;
  /** Makes the releases installable again. */
  readonly undo?: boolean | undefined;
}

/**
 * Retires releases, so that they can no longer be installed. Hosts that have one keep it.
 * @throws HS-1790 if a release does not exist, or HS-1791 if a channel points to it or it is required.
 */
export async function retireReleases(
  workspace: Workspace,
  passphrase: Secret | null,
  request: RetireRequest,
  options: ChangeOptions = {},
): Promise<ChangeResult> {
  return changeReleases(workspace, passphrase, options, (state, { draft }) => {
    const channelOf = new Map(
      Object.entries(state.channels ?? {}).flatMap(([name, channel]) =>
        releasesOf(channel).map((number) => [number, name] as const),
      ),
    );
    const steps = new Set(releaseLinesOf(state).steps.map(({ install }) => install));
    const named = new Set(request.releases.map((release) => requireRelease(state, release).number));
    const limit = request.before === undefined ? 0 : requireRelease(state, request.before).number;
    const chosen = (state.releases ?? []).filter(
      ({ number, name }) =>
        named.has(number) ||
        (name !== null && request.releases.includes(name)) ||
        (number < limit && !channelOf.has(number) && !steps.has(number)),
    );
    if (request.undo === true) {
      const restored = chosen.filter(({ retired }) => retired).map((record) => ({ ...record, retired: false }));
      return restored.reduce((next, record) => withCurrentSignatures(withRecord(next, record), record), draft);
    }
    const used = chosen.find(({ number }) => channelOf.has(number));
    if (used !== undefined) {
      throw new HyperSyncError(
        codes.releaseRefused,
        `The channel ${channelOf.get(used.number)} points to release ${releaseLabel(used)}.`,
        { hint: 'Point the channel at another release first, with hyper-publish channel set.' },
      );
    }
    const step = chosen.find(({ number }) => steps.has(number));
    if (step !== undefined)
      throw refusal(
        `Hosts must pass through release ${releaseLabel(step)}.`,
        `If they may skip it, first run: hyper-publish release require ${step.number} --undo`,
      );
    return chosen.reduce((next, record) => withRecord(next, { ...record, retired: true }), draft);
  });
}
