import type { ByteReader, ByteWriter } from '@hypersync/consensus-kit';

const MAX_BYTES = 16;
/** The exclusive upper bound for amounts of stake, 2^128. */
export const MAX_AMOUNT = 1n << BigInt(8 * MAX_BYTES);

/** Writes an amount canonically: length-prefixed, big-endian, without leading zeros. */
export function writeAmount(writer: ByteWriter, amount: bigint): void {
  const bytes: number[] = [];
  for (let rest = amount; rest > 0n; rest >>= 8n) bytes.push(Number(rest & 0xffn));
  writer.bytes(Uint8Array.from(bytes.reverse()));
}

/** Reads the output of `writeAmount`. A leading zero fails the reader. */
export function readAmount(reader: ByteReader): bigint {
  const bytes = reader.bytes(MAX_BYTES);
  if (bytes[0] === 0) reader.fail();
  return bytes.reduce((amount, byte) => (amount << 8n) | BigInt(byte), 0n);
}

/** Throws a RangeError if the amount is out of range. `what` is the subject of the error message. */
export function checkAmount(amount: bigint, what: string): void {
  if (amount < 0n || amount >= MAX_AMOUNT)
    throw new RangeError(`${what} must be from 0 to 2^${8 * MAX_BYTES} - 1, not ${amount}.`);
}

/**
 * Returns a share of an amount, given in parts per million. It rounds up, so a nonzero slash takes at least one unit.
 */
export function shareOf(amount: bigint, share: number): bigint {
  return (amount * BigInt(share) + 999_999n) / 1_000_000n;
}
