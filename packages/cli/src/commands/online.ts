/** @file Commands that work with a node or its data directory, bundled as one chunk. */
export { check } from './check.ts';
export { migrate } from './cluster.ts';
export { setLicense, showLicense } from './license/index.ts';
export { members } from './members.ts';
export { featureVersion } from './feature-version.ts';
export { leader } from './leader/index.ts';
export { setQuota, showQuota } from './quota.ts';
export { select } from './select.ts';
export { get, put } from './data.ts';
export { watch } from './watch.ts';
export { recover } from './data-directory/recover.ts';
export { wipe } from './data-directory/wipe.ts';
export { replay } from './replay.ts';
export { snapshot } from './snapshot.ts';
export { status } from './status/index.ts';
export { supportBundle } from './support-bundle.ts';
export { abortUpgrade, upgrade, upgradeStatus, watchUpgrade } from './upgrade/index.ts';
export { validate } from './validate.ts';
