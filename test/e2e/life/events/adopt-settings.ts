import type { LifeEvent } from '../life.ts';

/** The cluster adopts the security settings of its members' files. */
export const adoptSettings: LifeEvent = {
  name: 'adopt-settings',
  beginsWithFiles: true,
  happen: (life) => life.adoptSettings(),
};
