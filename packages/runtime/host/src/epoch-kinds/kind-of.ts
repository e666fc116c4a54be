import type { Descriptor, Guarantee } from '@hypersync/interface';
import type { Epoch } from '../epoch/epoch.ts';
import { AGREED_POINT } from './agreed-point.ts';
import type { EpochKind, Successor } from './epoch-kind.ts';
import { LOG } from './log.ts';
import { OWN_STATE, REGISTERS } from './own-state.ts';

const KINDS: Readonly<Record<Guarantee, EpochKind>> = {
  'total-order': LOG,
  convergent: OWN_STATE,
  causal: { ...OWN_STATE, hasSessions: true, backlogSetting: 'maxUnstableBytes' },
  register: REGISTERS,
  approximate: AGREED_POINT,
};

/** Returns the kind of a mechanism's epochs. */
export function kindOf({ guarantee }: Pick<Descriptor, 'guarantee'>): EpochKind {
  return KINDS[guarantee];
}

/** Whether a member acknowledges writes without its peers. */
export function commitsLocally(descriptor: Pick<Descriptor, 'guarantee'>): boolean {
  return kindOf(descriptor).waitsFor === 'nobody';
}

/** Combines the next epoch's record with its mechanism and its kind. */
export function successorOf(epoch: Epoch, descriptor: Descriptor): Successor {
  return { epoch, descriptor, kind: kindOf(descriptor) };
}
