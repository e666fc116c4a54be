/**
 * @file The phases in which a cluster moves to a new CA. Every member and client trusts the new CA before anyone
 * presents a certificate from it to them. The old CA is retired only when no member presents one of its certificates.
 */
import { isClientKey, type KeyRecord } from '@hypersync/base/key-records';
import type { IssuerFolder } from './folder.ts';
import { authorityId, isLive, listIssued } from './issued.ts';

/**
 * The phase of a change of the CA.
 * - `trusting`: some members do not trust the new CA yet.
 * - `clients`: the clients get both CAs and a certificate from the new CA, until the operator finishes the change.
 * - `members`: the members get certificates from the new CA. When all have one, the old CA is retired.
 * - `complete`: there is only one CA.
 */
export type CaPhase = 'trusting' | 'clients' | 'members' | 'complete';

/** The progress of a change of the CA. */
export interface CaChange {
  readonly phase: CaPhase;
  /** The members that do not trust the new CA, and those that have no certificate from it. */
  readonly untrusting: readonly string[];
  readonly unrenewed: readonly string[];
}

/** Derives the progress of a change of the CA from the issuer's files. */
export function caChangeOf(folder: IssuerFolder): CaChange {
  if (!folder.isReplacing) return { phase: 'complete', untrusting: [], unrenewed: [] };
  const { members, trusting, renewed } = folder.readState();
  const allBut = (names: readonly string[]): readonly string[] =>
    members.map(({ id }) => id).filter((id) => !names.includes(id));
  const late = { untrusting: allBut(trusting), unrenewed: allBut(renewed) };
  if (folder.isFinishing) return { phase: 'members', ...late };
  return { phase: late.untrusting.length > 0 ? 'trusting' : 'clients', ...late };
}

/** Whether the phase lets a client or a member present a certificate from the new CA. */
export function mayUseNewCa(phase: CaPhase, holder: 'client' | 'member'): boolean {
  return phase !== 'trusting' && (phase !== 'clients' || holder === 'client');
}

/** Lists the clients that would lose access if the old CA were retired now. */
export function dependentClients(folder: IssuerFolder, now: number): readonly KeyRecord[] {
  const previous = folder.readPrevious();
  const dependsOn = (key: KeyRecord): boolean =>
    previous.some((ca) => authorityId(ca).startsWith(key.authority) && isLive(key, now, ca));
  return listIssued(folder).filter((key) => isClientKey(key) && dependsOn(key));
}
