/** @file The published names of `@hypersync/testkit/log-cluster`. */
export { Cluster, type ClusterOptions } from '../clusters/log-cluster.ts';
