/** @file The mechanism's own format, which an epoch record names. */
import { codes, HyperSyncError } from '@hypersync/base';
import { formatsOf, type Descriptor } from '@hypersync/interface';
import type { Epoch } from './epoch.ts';

type Format = Pick<Epoch, 'format'>;

/** Returns the mechanism's format in an epoch. A record without the field has format 1. */
export const formatOf = ({ format = 1 }: Format): number => format;

/**
 * Returns the format of a new cluster. It is the newest format, because the cluster has no earlier build to
 * roll back to.
 */
export function firstFormat(descriptor: Descriptor): Format {
  return fieldFor(formatsOf(descriptor).max);
}

/**
 * Returns the format of the epoch after `current`. After a migration, the new mechanism starts with its oldest format,
 * because a member may have an earlier build of the mechanism or be rolled back to one.
 *
 * @throws HS-1007 if the format is not possible.
 */
export function nextFormat(descriptor: Descriptor, current: Epoch, wanted: number | undefined): Format {
  const { id, version } = descriptor;
  const { min, max } = formatsOf(descriptor);
  const lowest = id === current.mechanism ? formatOf(current) : min;
  const format = wanted ?? lowest;
  if (!Number.isInteger(format) || format < lowest || format > max)
    throw new HyperSyncError(
      codes.invalidConfiguration,
      `The format of ${id} ${version} must be from ${lowest} to ${max}; it cannot be lowered.`,
    );
  return fieldFor(format);
}

/** Whether the next epoch keeps the mechanism, and raises its format. */
export function raisesFormat(current: Epoch, next: Pick<Epoch, 'mechanism' | 'format'>): boolean {
  return next.mechanism === current.mechanism && formatOf(next) > formatOf(current);
}

const fieldFor = (format: number): Format => (format === 1 ? {} : { format });
