/** @file Lets a command prepare a change whose root and targets signatures are collected later. */
import type { TierId } from '@hypersync/manifest';

/**
 * Receives the files of a change that would otherwise be written to the tree. While a workspace has a deferral, root
 * and targets signatures are left empty.
 */
export interface Deferral {
  stage(files: readonly { readonly path: string; readonly bytes: Uint8Array }[], keys: readonly object[]): void;
  /** Receives the files of an offline bundle, whose permit is not signed yet, instead of its output file. */
  stageBundle?(bundle: PlannedBundle, files: ReadonlyMap<string, Uint8Array>): void;
}

/** What is known about an offline bundle before it is signed. */
export interface PlannedBundle {
  readonly tier: TierId;
  readonly release: number;
  readonly file: string;
  /** The number of packages: the plugins and the runtime. */
  readonly artifacts: number;
  readonly expires: string;
}

/** The roles whose keys sign in a ceremony. */
export const OFFLINE_ROLES = ['root', 'targets'] as const;
export type OfflineRole = (typeof OFFLINE_ROLES)[number];

/** Whether a role's keys sign in a ceremony. */
export function isOfflineRole(role: string): role is OfflineRole {
  return OFFLINE_ROLES.includes(role as OfflineRole);
}

/** Returns a copy of a workspace whose changes go to `deferral`. */
export function withDeferral<W extends object>(workspace: W, deferral: Deferral): W {
  return { ...workspace, deferral };
}

/** Returns the deferral that {@link withDeferral} has attached to a workspace, if any. */
export function deferralOf(workspace: object): Deferral | undefined {
  return (workspace as { readonly deferral?: Deferral }).deferral;
}
