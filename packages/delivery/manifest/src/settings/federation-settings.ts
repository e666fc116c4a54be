/** @file The released entry point of what is now in `@hypersync/settings`. */
export * from '@hypersync/settings/federation-settings';
