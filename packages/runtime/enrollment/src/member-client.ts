import type { IssuerClient } from '@hypersync/base/enrollment';
import type { Shape } from '@hypersync/base/shape';
import {
  ANYTHING,
  PLACE_ANSWER,
  RENEW_ANSWER,
  seal,
  STANDING,
  type EnrollRequest,
  type PlaceAnswer,
  type PlaceRequest,
  type RenewAnswer,
  type RenewRequest,
  type Standing,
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

  admit(): Promise<Standing> {
    return this.#post('/v1/admit', {}, STANDING);
  }

  /** It changes nothing if the host has become a member meanwhile. */
  withdraw(): Promise<Standing> {
    return this.#post('/v1/withdraw', {}, STANDING);
  }

  renew(request: RenewRequest): Promise<RenewAnswer> {
    return this.#post('/v1/renew', request, RENEW_ANSWER);
  }

  #post<T>(path: string, request: object, shape: Shape<T>): Promise<T> {
    return this.#issuer.post(path, seal(path, request, this.#signingKey), shape);
  }
}
