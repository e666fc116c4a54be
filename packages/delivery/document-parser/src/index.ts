/** @file Parses untrusted YAML, and explains schema violations. */
export * from './explain-problem.ts';
export * from './parse-yaml.ts';
