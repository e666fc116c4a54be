import type { Life, LifeEvent } from '../life.ts';
import { FIRST_MECHANISM, OTHER_MECHANISM } from '../releases.ts';

/** Migrates to the mechanism that the cluster does not run. */
async function migrate(life: Life): Promise<void> {
  const { cluster } = life;
  const member = life.pickMember();
  const isWeaker = cluster.mechanism === FIRST_MECHANISM;
  const mechanism = isWeaker ? OTHER_MECHANISM : FIRST_MECHANISM;
  await member.hypersync('migrate', 'start', '--to', mechanism, ...(isWeaker ? ['--allow-weaker'] : []));
  cluster.mechanism = mechanism;
  await member.hypersync('migrate', 'verify');
}

const migration: LifeEvent = { name: 'migration', happen: migrate };
const secondMigration: LifeEvent = { name: 'second-migration', after: migration, happen: migrate };

export const MIGRATIONS = [migration, secondMigration];
