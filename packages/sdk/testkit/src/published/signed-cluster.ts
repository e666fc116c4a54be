/** @file The published names of `@hypersync/testkit/signed-cluster`. */
export { SignedCluster, signAs, verifyAs } from '../clusters/signed-cluster.ts';
