import type { SignedEntity } from '@sigstore/verify';

/** RFC 3161, section 2.4.2: any number of fractional digits, without trailing zeros. */
const GENERALIZED_TIME = /^(\d{4})(\d\d)(\d\d)(\d\d)(\d\d)(\d\d)(?:\.\d+)?Z$/;
/** The place of `genTime` in a TSTInfo. */
const TIME_FIELD = 4;

/** Makes the library read a timestamp of any precision. By itself, it accepts only zero or three fractional digits. */
export function readTimestampTimes({ timestamps }: SignedEntity): void {
  for (const { timestamp } of timestamps.filter((one) => one.$case === 'timestamp-authority')) {
    const text = timestamp.tstInfo.root.subs[TIME_FIELD]?.value.toString('latin1') ?? '';
    if (!GENERALIZED_TIME.test(text)) continue;
    const value = new Date(text.replace(GENERALIZED_TIME, '$1-$2-$3T$4:$5:$6Z'));
    if (!Number.isNaN(value.getTime())) Object.defineProperty(timestamp, 'signingTime', { value });
  }
}
