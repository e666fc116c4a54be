import { MECHANISM_FEATURES, type OperationSpec } from '@hypersync/interface';
import { SERIES_SETTINGS } from './series-options.ts';

/** The most coordinates of a reading or a result. */
export const MAX_COORDINATES = 64;

/** Returns the `api` for the descriptor of a mechanism that gives `AgreementSeries` a `space`. */
export function seriesApi(): Readonly<Record<string, OperationSpec>> {
  const numbers = { type: 'array', items: { type: 'number' }, minItems: 1, maxItems: MAX_COORDINATES };
  const names = { type: 'array', items: { type: 'string' } };
  return {
    'reading.submit': {
      summary: "Replaces this member's reading, without waiting for a result.",
      access: 'write',
      featureVersion: MECHANISM_FEATURES.stateRequests,
      input: {
        type: 'object',
        properties: {
          value: { ...numbers, description: 'The coordinates. A quaternion is [w, x, y, z].' },
          ttlSeconds: {
            type: 'integer',
            minimum: SERIES_SETTINGS.readingTtlSeconds.min,
            maximum: SERIES_SETTINGS.readingTtlSeconds.max,
            description: 'How long the reading counts. The default is the setting readingTtlSeconds.',
          },
        },
        required: ['value'],
        additionalProperties: false,
      },
      output: {
        type: 'object',
        properties: { member: { type: 'string', description: 'The member whose reading it is.' } },
        required: ['member'],
      },
    },
    'result.get': {
      summary: 'Returns the latest result and who contributed to it, or whose readings are missing.',
      access: 'read',
      featureVersion: MECHANISM_FEATURES.stateRequests,
      input: { type: 'object', properties: {}, additionalProperties: false },
      output: {
        type: 'object',
        properties: {
          status: { type: 'string', enum: ['waiting', 'agreed', 'restored', 'unconfirmed'] },
          value: { ...numbers, type: ['array', 'null'], description: 'Null while the status is waiting.' },
          quaternion: { ...numbers, description: 'For a rotation, the value as [w, x, y, z] with w >= 0.' },
          contributors: { ...names, description: 'The members from whose readings the value comes.' },
          missing: { ...names, description: 'The members without a live reading, or without one in the result.' },
          required: { type: 'integer', description: 'How many readings an agreement needs.' },
          round: { type: 'integer', description: 'The last agreement that this member finished in the epoch, or 0.' },
        },
        required: ['status', 'value', 'contributors', 'missing', 'required', 'round'],
      },
    },
  };
}
