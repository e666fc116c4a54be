import { codes, HyperSyncError } from '@hypersync/base';
import type { TierId } from '@hypersync/manifest';
import type { Store } from '@hypersync/store';
import { requireAnchor, type TrustAnchor } from '@hypersync/trust';
import type { InstallerEnvironment } from './environment.ts';
import type { Reporter } from './report.ts';
import type { Settings } from './settings.ts';

/** The dependencies shared by all commands. */
export interface Context {
  readonly environment: InstallerEnvironment;
  readonly settings: Settings;
  readonly report: Reporter;
  readonly store: Store;
  /** Receives the release that a command selects, so that its outcome can be reported even if it fails. */
  readonly attempt?: { release: number | null; tier?: TierId };
}

/** The part of a command's context that reading an installation needs. */
export type InstallationContext = Pick<Context, 'environment' | 'store'>;

/**
 * Returns the compiled-in trust anchor, which no flag, file or environment variable can replace.
 * @throws HS-1201 when running from source.
 */
export function anchorOf({ environment }: Pick<Context, 'environment'>): TrustAnchor {
  return requireAnchor(environment.anchor);
}

/** Throws HS-1006 if the command was interrupted. Call it between steps, before the next side effect. */
export function checkInterrupted({ environment }: Pick<Context, 'environment'>): void {
  if (environment.interrupted.aborted) {
    throw new HyperSyncError(codes.interrupted, 'The command was interrupted. The active generation has not changed.');
  }
}

/** Reports an interrupted transaction or a damaged `current` link. Read-only commands use it instead of recovering. */
export function notePending({ store, report }: Pick<Context, 'store' | 'report'>): void {
  const { pending, problem } = store.state();
  if (pending !== null)
    report.progress({
      event: 'note',
      message: `note: ${pending}; the next command that modifies the installation completes recovery`,
    });
  if (problem !== null) report.progress({ event: 'warning', message: problem });
}
