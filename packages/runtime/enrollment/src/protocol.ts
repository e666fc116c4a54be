/** @file The messages between hosts and the issuer. Both sides ignore unknown fields. */
import { codes, HyperSyncError, LIMITS } from '@hypersync/base';
import {
  anyText,
  count,
  flag,
  list,
  nullable,
  optional,
  record,
  text,
  textUpTo,
  type Shape,
} from '@hypersync/base/shape';
import { splitAddress } from '@hypersync/network';
import { API_PORT_OFFSET } from './ports.ts';

export { ISSUER_NAME } from './lifetime.ts';

const matching =
  (pattern: RegExp): Shape<string> =>
  (value): value is string =>
    typeof value === 'string' && pattern.test(value);

/**
 * Whether a value is a valid name for a member. The name is also used for a directory and for the instance of a systemd
 * unit.
 */
export const isName = matching(/^[a-z0-9][a-z0-9._-]{0,63}$/);
const isPublicKey = matching(/^[0-9a-f]{64}$/);
const isPem = textUpTo(LIMITS.keyFileBytes);

function isPeerAddress(value: unknown): value is string {
  const port = matching(/^[\w.:[\]-]{1,270}$/)(value) ? (splitAddress(value)?.port ?? 0) : 0;
  return port > 0 && port + API_PORT_OFFSET <= 65_535;
}

/** A member of the cluster, or a host that is about to become one. */
export interface Member {
  readonly id: string;
  readonly address: string;
  /** Its Ed25519 signing key, as hex. */
  readonly publicKey: string;
}

export const MEMBER = record<Member>({
  id: matching(/^[a-z0-9._-]{1,64}$/),
  address: matching(/^[\w.:[\]-]{0,270}$/),
  publicKey: matching(/^([0-9a-f]{64})?$/),
});

/** The part of an invitation with which a host proves that it is invited. */
export interface Ticket {
  readonly id: string;
  readonly secret: string;
}

export const TICKET = record<Ticket>({ id: text, secret: text });

/** The content of `POST /v1/enroll`. */
export interface EnrollRequest {
  readonly invitation: Ticket;
  readonly name: string;
  readonly address: string;
}

export const ENROLL_REQUEST = record<EnrollRequest>({ invitation: TICKET, name: isName, address: isPeerAddress });

/** The content of `POST /v1/place`. */
export interface PlaceRequest {
  /** The public key to certify, as PEM. */
  readonly tlsKey: string;
}

export const PLACE_REQUEST = record<PlaceRequest>({ tlsKey: isPem });

/** A host's settings, which the issuer stores without interpreting them. */
export interface Deposit {
  readonly settings: string;
  /** Null if the receiver may not have them. */
  readonly secrets: string | null;
}

export const DEPOSIT = record<Deposit>({ settings: anyText, secrets: nullable(anyText) });

/** A deposit as the issuer stores it. */
export interface HostSettings extends Deposit {
  readonly member: string;
  /** When the issuer first received these settings, in ms since the Unix epoch. */
  readonly changed: number;
}

export const HOST_SETTINGS = record<HostSettings>({
  member: matching(/^[a-z0-9._-]{1,64}$/),
  changed: count,
  settings: anyText,
  secrets: nullable(anyText),
});

/** The answer to `POST /v1/deposit`. */
export interface DepositAnswer {
  /** The settings of the member on the issuer's host. */
  readonly issuerHost: HostSettings | null;
}

export const DEPOSIT_ANSWER = record<DepositAnswer>({ issuerHost: nullable(HOST_SETTINGS) });

/** What a host needs to start its node. */
export interface Place {
  readonly mechanism: string;
  /** The members, including the host itself. */
  readonly members: readonly Member[];
  /** Whether the host joins a running cluster. It is false for a founder. */
  readonly joins: boolean;
  /** Whether the cluster adds the host only with a key for audit checkpoints. */
  readonly needsAuditKey: boolean;
  /** Whether the host is already a founder or a member. */
  readonly isMember?: boolean | undefined;
  /** Whether the host replaces a member. */
  readonly isReplacement?: boolean | undefined;
  /** The settings of the replaced member, if the issuer has them. */
  readonly settings?: HostSettings | null | undefined;
  /** The settings of a running member, from which the host copies what must be the same on all members. */
  readonly peerSettings?: HostSettings | null | undefined;
  readonly certificate: string;
  readonly authorities: string;
}

/** The answer to `POST /v1/place`. */
export interface PlaceAnswer {
  /** Null while the host must wait. */
  readonly place: Place | null;
  /**
   * Whether the host waits for further founders, which can take days, rather than for another host to finish joining.
   */
  readonly isFounding: boolean;
  readonly message: string;
}

export const PLACE_ANSWER = record<PlaceAnswer>({
  place: nullable(
    record<Place>({
      mechanism: matching(/^[a-z0-9][a-z0-9-]{0,63}$/),
      members: list(MEMBER),
      joins: flag,
      needsAuditKey: flag,
      isMember: optional(flag),
      isReplacement: optional(flag),
      settings: optional(nullable(HOST_SETTINGS)),
      peerSettings: optional(nullable(HOST_SETTINGS)),
      certificate: isPem,
      authorities: isPem,
    }),
  ),
  isFounding: flag,
  message: text,
});

/** The content of `POST /v1/admit`. */
export interface AdmitRequest {
  /** The digest of the host's key for multi-signatures, as hex. */
  readonly multisigKey?: string | undefined;
}

export const ADMIT_REQUEST = record<AdmitRequest>({ multisigKey: optional(isPublicKey) });

/**
 * The answer to `POST /v1/admit` and `POST /v1/withdraw`. The message, if not empty, reports progress to the operator.
 */
export interface MembershipStatus {
  readonly isMember: boolean;
  readonly message: string;
}

export const MEMBERSHIP_STATUS = record<MembershipStatus>({ isMember: flag, message: text });

/** The content of `POST /v1/renew-client`. */
export interface ClientRenewRequest {
  /** The caller's present certificate and CA file. Each is empty if it is missing. */
  readonly certificate: string;
  readonly authorities: string;
  /** Whether the operator asks for a certificate that is not due yet. */
  readonly isForced: boolean;
}

export const CLIENT_RENEW_REQUEST = record<ClientRenewRequest>({
  certificate: isPem,
  authorities: isPem,
  isForced: flag,
});

/** The answer to `POST /v1/renew-client`. */
export interface ClientRenewAnswer extends Pick<RenewAnswer, 'authorities' | 'certificate'> {
  readonly name: string;
  /** Where to look for the issuer next time. */
  readonly issuers: readonly string[];
  readonly isTemporary: boolean;
  /** Whether the client must renew again once all members trust the new CA. */
  readonly usesOldCa: boolean;
}

export const CLIENT_RENEW_ANSWER = record<ClientRenewAnswer>({
  name: text,
  authorities: isPem,
  certificate: nullable(isPem),
  issuers: list(matching(/^[\w.:[\]-]{1,270}$/)),
  isTemporary: flag,
  usesOldCa: flag,
});

/** The content of `POST /v1/renew`. */
export type RenewRequest = ClientRenewRequest & PlaceRequest;

export const RENEW_REQUEST = record<RenewRequest>({
  tlsKey: isPem,
  certificate: isPem,
  authorities: isPem,
  isForced: flag,
});

/** The answer to `POST /v1/renew`. */
export interface RenewAnswer {
  readonly authorities: string;
  /** A new certificate, or null if the caller keeps its present certificate. */
  readonly certificate: string | null;
  /** The members that must trust a new CA before anyone gets a certificate from it. */
  readonly waitsFor: readonly string[];
  /** The member's peer address as the cluster knows it now. It is empty if the cluster knows none. */
  readonly address: string;
  /** The phase of the change of the CA. */
  readonly phase: string;
}

export const RENEW_ANSWER = record<RenewAnswer>({
  authorities: isPem,
  certificate: nullable(isPem),
  waitsFor: list(text),
  address: text,
  phase: text,
});

/** The answer to `POST /v1/sync`. */
export interface SyncAnswer {
  /** The digests of the keys that the cluster has recorded; null if no member answers. */
  readonly recorded: readonly string[] | null;
  /** Whether that record may lack valid clients. */
  readonly isFull?: boolean | undefined;
  /** The members that have answered. */
  readonly up: readonly string[];
}

export const SYNC_ANSWER = record<SyncAnswer>({
  recorded: nullable(list(text)),
  isFull: optional(flag),
  up: list(text),
});

/** The shape of a message without fields. */
export const ANYTHING = record<object>({});

/** Returns the error for a request that has the wrong shape or signature. */
export function malformed(): HyperSyncError {
  return new HyperSyncError(codes.enrollmentRefused, 'The request is malformed or not signed correctly.', {
    hint: 'Use the hypersync or hyper-install command.',
  });
}
