import type { Vector } from '@hypersync/consensus-kit';
import type { StateResult } from '@hypersync/interface';
import { addsData } from '../admission.ts';
import { Refusal, type Edit } from '../edit.ts';
import type { Applied, Replica } from '../replica.ts';

/** A request that changes the state. A retry skips `plan`, but still calls `result`. */
export interface Write {
  /** What the state must cover first. */
  readonly needs?: Vector | undefined;
  plan(): Edit | Refusal;
  result?(applied: Applied): StateResult;
}

/** Refuses an edit that would add data to a full state. */
export function withinQuota(replica: Replica, edit: Edit | Refusal): Edit | Refusal {
  if (edit instanceof Refusal || replica.usedBytes <= replica.config.maxStateBytes) return edit;
  return addsData(replica.state, edit) ? new Refusal('full') : edit;
}
