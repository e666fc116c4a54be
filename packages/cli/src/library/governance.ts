/** @file `@hypersync/runtime/governance`: voting weights, reputation and multi-signatures for your own programs. */
export { WeightTable } from '@hypersync/consensus-kit';
export * from '@hypersync/governance/published';
