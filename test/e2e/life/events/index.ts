import type { LifeEvent } from '../life.ts';
import { adoptSettings } from './adopt-settings.ts';
import { backup } from './backup.ts';
import { clockStep } from './clock-step.ts';
import { damagedDisk } from './damaged-disk.ts';
import { fullDisk } from './full-disk.ts';
import { leaderChange } from './leader-change.ts';
import { MIGRATIONS } from './migrations.ts';
import { newCluster } from './new-cluster.ts';
import { newEpoch } from './new-epoch.ts';
import { partition } from './partition.ts';
import { policyChange } from './policy-change.ts';
import { RENEWALS } from './renewals.ts';
import { MEMBER_CHANGES } from './replace-members.ts';
import { RESTARTS } from './restarts.ts';
import { restore } from './restore.ts';
import { UPGRADES } from './upgrades.ts';

export const EVENTS: readonly LifeEvent[] = [
  ...RESTARTS,
  leaderChange,
  newEpoch,
  ...MIGRATIONS,
  ...MEMBER_CHANGES,
  backup,
  restore,
  newCluster,
  ...UPGRADES,
  adoptSettings,
  fullDisk,
  damagedDisk,
  partition,
  clockStep,
  ...RENEWALS,
  policyChange,
];
