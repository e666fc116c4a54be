import type { Command } from 'commander';
import type { Context } from '../context.ts';

/** The release that a command asks for. Without any of these, it follows the installation's saved choice. */
export interface Wanted {
  /** The name or number of a release to stay on. */
  readonly release?: string;
  readonly channel?: string;
  /** Whether the operator asks for the channel's release even if this host has rolled it back. */
  readonly isAsked?: boolean;
  /** Whether an updater asks on behalf of its cluster. */
  readonly isForCluster?: boolean;
  /** The generation that the updater's node runs. A required step counts as passed only once the node has run it. */
  readonly running?: number;
  /** A required step that other members have yet to take. A host that has reached this step waits for them. */
  readonly clusterStep?: number;
  /** The release of a saved plan that is being applied. */
  readonly planned?: number;
}

/** The runtime's command that runs after the installation, with its flags. */
export type Setup =
  | { readonly kind: 'init'; readonly args: readonly string[] }
  | { readonly kind: 'join'; readonly file: string; readonly args: readonly string[] };

/** A parsed command. */
export type Request =
  | { readonly command: 'install'; readonly yes: boolean; readonly wanted?: Wanted; readonly setup?: Setup }
  | {
      readonly command: 'plan';
      readonly out: string | null;
      readonly detailedExitcode: boolean;
      readonly wanted?: Wanted;
    }
  | { readonly command: 'apply'; readonly file: string | null; readonly yes: boolean; readonly wanted?: Wanted }
  | { readonly command: 'upgrade'; readonly yes: boolean; readonly wanted?: Wanted }
  | { readonly command: 'validate' }
  | { readonly command: 'rollback'; readonly to: string | null; readonly yes: boolean }
  | { readonly command: 'generations' }
  | { readonly command: 'verify'; readonly generation: string | null }
  | { readonly command: 'gc'; readonly keep: string }
  | { readonly command: 'doctor' }
  | { readonly command: 'status' }
  | { readonly command: 'uninstall'; readonly yes: boolean }
  | { readonly command: 'completion'; readonly shell: string; readonly program: Command }
  | { readonly command: 'bundle'; readonly out: string | null; readonly wanted?: Wanted }
  /** A command that loads its own code. `name` is the command as typed. */
  | {
      readonly command: 'deferred';
      readonly name: string;
      readonly changesLicense?: boolean;
      readonly run: (context: Context) => Promise<number>;
    };

/** The flags of a command, as commander has parsed them. */
export type Options = Readonly<Record<string, string | boolean | undefined>>;
/** Receives the command that the parser has found. */
export type Choose = (request: Request, options: Options) => void;
