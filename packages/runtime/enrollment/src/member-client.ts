import type { IssuerClient } from '@hypersync/base/enrollment';
import type { Shape } from '@hypersync/base/shape';
import { signEnvelope } from './envelope.ts';
import {
  ANYTHING,
  CLIENT_RENEW_ANSWER,
  DEPOSIT_ANSWER,
  PLACE_ANSWER,
  RENEW_ANSWER,
  MEMBERSHIP_STATUS,
  SYNC_ANSWER,
  type AdmitRequest,
  type ClientRenewAnswer,
  type ClientRenewRequest,
  type Deposit,
  type DepositAnswer,
  type EnrollRequest,
  type PlaceAnswer,
  type PlaceRequest,
  type RenewAnswer,
  type RenewRequest,
  type MembershipStatus,
  type SyncAnswer,
} from './protocol.ts';

/** The requests that a host signs with its node's signing key. Each is safe to repeat. */
export class MemberClient {
  readonly #issuer: IssuerClient;
  readonly #signingKey: string;

  constructor(issuer: IssuerClient, signingKey: string) {
    this.#issuer = issuer;
    this.#signingKey = signingKey;
  }

  async enroll(request: EnrollRequest): Promise<void> {
    await this.#post('/v1/enroll', request, ANYTHING);
  }

  place(request: PlaceRequest): Promise<PlaceAnswer> {
    return this.#post('/v1/place', request, PLACE_ANSWER);
  }

  admit(request: AdmitRequest = {}): Promise<MembershipStatus> {
    return this.#post('/v1/admit', request, MEMBERSHIP_STATUS);
  }

  /** Ends the host's attempt to join. It changes nothing if the host has become a member meanwhile. */
  withdraw(): Promise<MembershipStatus> {
    return this.#post('/v1/withdraw', {}, MEMBERSHIP_STATUS);
  }

  renew(request: RenewRequest): Promise<RenewAnswer> {
    return this.#post('/v1/renew', request, RENEW_ANSWER);
  }

  deposit(request: Deposit): Promise<DepositAnswer> {
    return this.#post('/v1/deposit', request, DEPOSIT_ANSWER);
  }

  #post<T>(path: string, request: object, shape: Shape<T>): Promise<T> {
    return this.#issuer.post(path, signEnvelope(path, request, this.#signingKey), shape);
  }
}

/** Asks for the renewal of a client's certificate. The request is signed with the client's private key. */
export function requestClientRenewal(
  issuer: IssuerClient,
  request: ClientRenewRequest,
  key: string,
): Promise<ClientRenewAnswer> {
  return issuer.post('/v1/renew-client', signEnvelope('/v1/renew-client', request, key), CLIENT_RENEW_ANSWER);
}

/**
 * Has the issuer merge its records with the cluster's now. The request is signed with the CA's key, which root on the
 * issuer's host can read.
 */
export function requestSync(issuer: IssuerClient, caKey: string): Promise<SyncAnswer> {
  return issuer.post('/v1/sync', signEnvelope('/v1/sync', {}, caKey), SYNC_ANSWER);
}
