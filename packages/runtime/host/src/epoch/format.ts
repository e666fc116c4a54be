/** @file The mechanism's own format, which an epoch record names from feature version 5 on. */
import { codes, HyperSyncError } from '@hypersync/base';
import { formatsOf, type Descriptor } from '@hypersync/interface';
import { hasFeature } from '@hypersync/kv-model';
import type { Epoch } from './epoch.ts';

type Format = Pick<Epoch, 'format'>;

/** @internal */
export const formatOf = ({ format = 1 }: Format): number => format;

/** @internal A new cluster has nothing to roll back to, so it starts with the newest format. */
export function firstFormat(descriptor: Descriptor, { featureVersion }: Pick<Epoch, 'featureVersion'>): Format {
  return fieldFor(hasFeature(featureVersion, 'ownFormats') ? formatsOf(descriptor).max : 1);
}

/**
 * Returns the format of the epoch after `current`. Another mechanism starts with its oldest, because a member may have
 * an earlier build of it, or be rolled back to one.
 *
 * @internal
 * @throws HS-1007 if the format is not possible.
 */
export function nextFormat(
  descriptor: Descriptor,
  current: Epoch,
  wanted: number | undefined,
  { featureVersion }: Pick<Epoch, 'featureVersion'>,
): Format {
  const { id, version } = descriptor;
  const { min, max } = formatsOf(descriptor);
  const lowest = id === current.mechanism ? formatOf(current) : min;
  const format = wanted ?? lowest;
  if (!Number.isInteger(format) || format < lowest || format > max)
    throw new HyperSyncError(
      codes.invalidConfiguration,
      `The format of ${id} ${version} must be from ${lowest} to ${max}; it cannot be lowered.`,
    );
  if (format > 1 && !hasFeature(featureVersion, 'ownFormats'))
    throw new HyperSyncError(codes.invalidConfiguration, `Format ${format} of ${id} needs feature version 5.`, {
      hint: 'Upgrade every member, and then run hypersync feature-version raise.',
    });
  return fieldFor(format);
}

/** @internal Whether a mechanism stays, and moves to a later format. */
export function raisesFormat(current: Epoch, next: Pick<Epoch, 'mechanism' | 'format'>): boolean {
  return next.mechanism === current.mechanism && formatOf(next) > formatOf(current);
}

const fieldFor = (format: number): Format => (format === 1 ? {} : { format });
