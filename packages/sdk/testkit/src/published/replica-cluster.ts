/** @file The published names of `@hypersync/testkit/replica-cluster`. */
export { Cluster } from '../clusters/replica-cluster.ts';
