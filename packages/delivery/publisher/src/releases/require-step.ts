import type { Secret } from '@hypersync/registry-client';
import type { ChangeOptions, ChangeResult } from '../publication/change-catalog.ts';
import type { Workspace } from '../workspace.ts';
import { changeReleases } from './change-releases.ts';
import { requireRelease } from './history.ts';
import { withoutStep, withStep } from './release-lines/steps.ts';

/** The argument of {@link requireStep}. */
export interface StepRequest {
  /** The name or number of the release. */
  readonly release: string;
  /** A correction of that release, which hosts install in its place. */
  readonly as?: string | undefined;
  /** Lets hosts skip the release again. */
  readonly undo?: boolean | undefined;
}

/**
 * Marks a release that hosts must install before any release that descends from it.
 * @throws HS-1790 if it does not exist, or HS-1791 if hosts could not install it.
 */
export function requireStep(
  workspace: Workspace,
  passphrase: Secret | null,
  request: StepRequest,
  options: ChangeOptions = {},
): Promise<ChangeResult> {
  return changeReleases(workspace, passphrase, options, (state, { draft }) => {
    const record = requireRelease(state, request.release);
    const correction = request.as === undefined ? undefined : requireRelease(state, request.as);
    return request.undo === true ? withoutStep(draft, record) : withStep(draft, record, correction);
  });
}
