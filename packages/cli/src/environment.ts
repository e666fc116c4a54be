import type { Clock, Random } from '@hypersync/base';
import type { openHost, TrustAnchor } from '@hypersync/host';
import type { Catalog } from '@hypersync/manifest';

/** A text output stream. `isTTY` enables color. */
export interface Output {
  write(text: string): unknown;
  readonly isTTY?: boolean;
}

/**
 * Everything that the program takes from its process and machine. Only `system.ts` supplies the real implementations.
 */
export interface Environment {
  readonly env: Readonly<Record<string, string | undefined>>;
  readonly cwd: string;
  readonly stdout: Output;
  readonly stderr: Output;
  /** Whether standard error leads to the systemd journal. Defaults to false. */
  readonly hasJournal?: boolean;
  /** What precedes the paths of the host's own files, such as `/etc/fstab`. Only tests set it. */
  readonly systemRoot?: string;
  /** Opens standard input on demand. Reading fails when the program is interrupted. */
  readonly stdin: () => AsyncIterable<Uint8Array>;
  /** Whether a person can answer a prompt: standard input and standard error are terminals. Defaults to false. */
  readonly isInteractive?: () => boolean;
  readonly clock: Clock;
  readonly random: Random;
  readonly anchor: TrustAnchor | null;
  /** Root of the installation that contains this program; null if there is none. */
  readonly ownRoot: string | null;
  /** Command that starts this program again: the interpreter and the script. */
  readonly self: readonly string[];
  /** Versions and hardware facts for the support bundle. */
  readonly machine: Readonly<Record<string, string | number>>;
  /** Loads the vendor's catalog of tiers and mechanisms. */
  readonly catalog: () => Catalog;
  /** Defaults to the real `openHost`. */
  readonly openHost?: typeof openHost;
  /** Keeps the garbage of this process within its memory limit. Absent if the program shares its process. */
  readonly paceCollection?: () => Promise<void>;
  /** Aborted by SIGINT and SIGTERM, and by SIGHUP except in `serve` and in the federation's agent and forge. */
  readonly interrupted: AbortSignal;
  /** Registers a SIGHUP listener. Returns a function that removes it. */
  readonly onHangUp: (listener: () => void) => () => void;
}
