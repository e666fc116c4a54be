/** @file The published names of `@hypersync/testkit/signed-cluster`. */
export { signAs, SignedCluster, verifyAs } from '../clusters/signed-cluster.ts';
