/** @file The federation commands, bundled as one chunk that no other command loads. */
export { agent } from './agent.ts';
export { demo } from './demo.ts';
export { forge } from './forge.ts';
export * from './queries.ts';
export { run } from './run.ts';
