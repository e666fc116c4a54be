import { NEWEST_FEATURE_VERSION, type LifeEvent } from '../life.ts';

/** The cluster goes to the newest feature version, and then adopts the security settings of its members' files. */
export const raiseFeatureVersion: LifeEvent = {
  name: 'raise-feature-version',
  beginsAtVersion: 2,
  async happen(life) {
    await life.pickMember().hypersync('feature-version', 'raise', '--yes');
    life.cluster.featureVersion = NEWEST_FEATURE_VERSION;
    await life.adoptSettings();
  },
};
