/** @file `@hypersync/runtime/client`: the cluster client. */
export * from '@hypersync/client/published';
