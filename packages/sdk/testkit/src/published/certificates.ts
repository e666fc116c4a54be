/** @file The published names of `@hypersync/testkit/certificates`. */
export { flawsOf, proofIn } from '../clusters/certificates.ts';
