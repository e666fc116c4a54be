import { AdaptiveQuorumManager, DEFAULT_ADAPTIVE_QUORUM, type AdaptiveQuorumStats } from '@hypersync/governance';
import type { Genesis } from './epoch.ts';

/** The number of epochs after which a conviction no longer affects the level, including both cooldowns. */
const HORIZON = DEFAULT_ADAPTIVE_QUORUM.windowEpochs + 2 * DEFAULT_ADAPTIVE_QUORUM.cooldownEpochs + 1;

/** An epoch's threat level, and the figures that it follows from. */
export type Threat = Pick<AdaptiveQuorumStats, 'level' | 'threshold' | 'detectionRate' | 'levelChanges'>;

type History = Pick<Genesis, 'epoch' | 'convictions'>;

/** Returns an epoch's threat level and the figures behind it. */
export function threatOf(genesis: History): Threat {
  const { level, threshold, detectionRate, levelChanges } = adaptiveQuorumOf(genesis).stats();
  return { level, threshold, detectionRate, levelChanges };
}

/**
 * Replays the committed convictions, each of which counts from the following epoch on, so the result is the same on
 * every member and after a restart.
 */
function adaptiveQuorumOf({ epoch, convictions = [] }: History): AdaptiveQuorumManager {
  // Convicted members have left the epoch, but belong to the population of which the detection rate is a share.
  const population = new Set([...epoch.members.map(({ id }) => id), ...convictions.map(({ member }) => member)]);
  const quorum = new AdaptiveQuorumManager([...population].map((id) => ({ id, weight: 1 })));
  const affected = convictions.flatMap((one) => Array.from({ length: HORIZON }, (_, i) => one.epoch + 1 + i));
  for (const number of [...new Set(affected)].filter((one) => one <= epoch.number).sort((a, b) => a - b)) {
    quorum.evaluateThreatLevel(number);
    for (const one of convictions) if (one.epoch + 1 === number) quorum.reportDetection(one.member, one.offence);
    quorum.evaluateThreatLevel(number);
  }
  return quorum;
}
