/** @file Lets a command prepare a change whose root and targets signatures are collected later. */
import type { TierId } from '@hypersync/manifest';

/** Receives a change instead of the tree. While a workspace has one, root and targets signatures are left empty. */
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

export function isOfflineRole(role: string): role is OfflineRole {
  return OFFLINE_ROLES.includes(role as OfflineRole);
}

/** Returns a copy of a workspace whose changes go to `deferral`. */
export function withDeferral<W extends object>(workspace: W, deferral: Deferral): W {
  return { ...workspace, deferral };
}

export function deferralOf(workspace: object): Deferral | undefined {
  return (workspace as { readonly deferral?: Deferral }).deferral;
}
