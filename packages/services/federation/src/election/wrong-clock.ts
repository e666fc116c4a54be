/** @file What an agent needs in order to start before its host's clock is set. */
import { codes, type HyperSyncError } from '@hypersync/base';
import { SIGNATURE_WINDOW_MS } from '../protocol/signing.ts';

const CERTIFICATE_TIME_ERRORS: readonly unknown[] = ['CERT_NOT_YET_VALID', 'CERT_HAS_EXPIRED'];

/** Whether the forge is running, but this host's clock does not agree with its clock or with its certificate. */
export function isClockError({ code, cause }: HyperSyncError): boolean {
  if (code === codes.clockSkewed) return true;
  return cause instanceof Error && 'code' in cause && CERTIFICATE_TIME_ERRORS.includes(cause.code);
}

/** An agent's start time, which moves with the wall clock when that is set. */
export class StartTime {
  readonly #monotonicStart = performance.now();
  #wallStart = Date.now();
  #isConfirmed = false;

  /**
   * Notes that the forge has accepted the clock. From then on, a clock step within the forge's tolerance does not
   * change the start time.
   */
  confirm(): void {
    this.#isConfirmed = true;
  }

  /** Applies any correction of the clock, and returns the start in Unix seconds. */
  update(): number {
    const wallStart = Date.now() - (performance.now() - this.#monotonicStart);
    const toleranceMs = this.#isConfirmed ? SIGNATURE_WINDOW_MS : 1000;
    if (Math.abs(wallStart - this.#wallStart) > toleranceMs) this.#wallStart = wallStart;
    return Math.max(0, Math.floor(this.#wallStart / 1000));
  }
}
