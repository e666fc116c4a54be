/** @file The stop sign names the kinds of data that the operator has agreed to lose, so all members check alike. */
import { canonicalJsonBytes, fromUtf8, type JsonValue } from '@hypersync/base';
import type { StopSign } from '@hypersync/interface';
import { encodeEpoch, type Epoch } from '../../epoch/epoch.ts';
import { mayLoseData, type DataLoss, type MechanismChange } from './losses.ts';
import { checksLosses } from '../../epoch/old-rules.ts';

type Fields = Readonly<Record<string, JsonValue>>;

/**
 * Whether the members compare the final state with the operator's consent. Consent to approximate agreement covers all
 * data, whatever the plan has found.
 */
export function checksConsent(change: MechanismChange, next: Epoch): boolean {
  return checksLosses(next) && mayLoseData(change) && change.to.guarantee !== 'approximate';
}

/** Returns the stop sign that leads to `next` with at most these kinds of loss. */
export function stopSignFor(change: MechanismChange, next: Epoch, accepted: readonly DataLoss[]): StopSign {
  const record = encodeEpoch(next);
  const withFields = (further: Fields): StopSign => ({
    nextEpoch: next.number,
    metadata: canonicalJsonBytes({ ...(JSON.parse(fromUtf8(record)) as Fields), ...further }),
  });
  if (change.keepsLogs === true) return withFields({ keepsLogs: true });
  if (checksConsent(change, next)) return withFields({ acceptedLosses: accepted.map(({ kind }) => kind) });
  return { nextEpoch: next.number, metadata: record };
}

/**
 * Whether a stop sign, whose epoch record is valid, has the members keep their logs. A stop sign that an older release
 * has proposed does not, and some members may already have followed it.
 */
export function keepsLogs({ metadata }: StopSign): boolean {
  return (JSON.parse(fromUtf8(metadata)) as Fields)['keepsLogs'] === true;
}

/** Whether a stop sign, whose epoch record is valid, accepts every kind of loss that was found. */
export function acceptsAll({ metadata }: StopSign, found: readonly DataLoss[]): boolean {
  const { acceptedLosses } = JSON.parse(fromUtf8(metadata)) as Fields;
  return found.every(({ kind }) => Array.isArray(acceptedLosses) && acceptedLosses.includes(kind));
}
