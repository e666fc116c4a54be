/** @file Commands that use a node's REST API, bundled as one chunk. They import neither gRPC nor the node itself. */
export { check } from './check.ts';
export { migrate } from './cluster.ts';
export { setLicense, showLicense } from './license/index.ts';
export { members } from './members.ts';
export { featureVersion } from './feature-version.ts';
export { leader } from './leader/index.ts';
export { setQuota, showQuota } from './quota.ts';
export { select } from './select.ts';
export { status } from './status/index.ts';
export { supportBundle } from './support-bundle.ts';
export { abortUpgrade, upgrade, upgradeStatus, watchUpgrade } from './upgrade/index.ts';
