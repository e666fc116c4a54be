import type { IssuerClient } from '@hypersync/base/enrollment';
import type { Shape } from '@hypersync/base/shape';
import { seal } from './envelope.ts';
import {
  ANYTHING,
  CLIENT_RENEW_ANSWER,
  DEPOSIT_ANSWER,
  PLACE_ANSWER,
  RENEW_ANSWER,
  STANDING,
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
  type Standing,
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

  admit(request: AdmitRequest = {}): Promise<Standing> {
    return this.#post('/v1/admit', request, STANDING);
  }

  /** It changes nothing if the host has become a member meanwhile. */
  withdraw(): Promise<Standing> {
    return this.#post('/v1/withdraw', {}, STANDING);
  }

  renew(request: RenewRequest): Promise<RenewAnswer> {
    return this.#post('/v1/renew', request, RENEW_ANSWER);
  }

  deposit(request: Deposit): Promise<DepositAnswer> {
    return this.#post('/v1/deposit', request, DEPOSIT_ANSWER);
  }

  #post<T>(path: string, request: object, shape: Shape<T>): Promise<T> {
    return this.#issuer.post(path, seal(path, request, this.#signingKey), shape);
  }
}

/** Asks for a client's renewal, signed with the client's private key. */
export function requestClientRenewal(
  issuer: IssuerClient,
  request: ClientRenewRequest,
  key: string,
): Promise<ClientRenewAnswer> {
  return issuer.post('/v1/renew-client', seal('/v1/renew-client', request, key), CLIENT_RENEW_ANSWER);
}

/** Has the issuer merge its records with the cluster's now. Its host's root user signs that with the CA's key. */
export function requestSync(issuer: IssuerClient, caKey: string): Promise<SyncAnswer> {
  return issuer.post('/v1/sync', seal('/v1/sync', {}, caKey), SYNC_ANSWER);
}
