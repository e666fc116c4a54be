import plugin from '../src/index.ts';

/** The plugin at the newest feature version, for the explorer, the fuzzer and the golden scripts, which pass none. */
export const newest: typeof plugin = {
  ...plugin,
  create: (init, image) => plugin.create({ featureVersion: 6, ...init }, image),
};
