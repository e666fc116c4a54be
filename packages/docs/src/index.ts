/** @file Generates the manual's pages about error codes, exit codes and limits from the tables in `@hypersync/base`. */
export { explainError, generatedPages } from './generated-pages.ts';
