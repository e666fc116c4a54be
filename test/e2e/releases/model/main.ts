/** @file Runs the model test with the bug that the argument gives as JSON, and prints the check that fails. */
import { disableAssertions, plantOnLoad } from '../../../planted-bugs/load-hook.ts';
import { SEED } from '../../../seed.ts';

disableAssertions();
plantOnLoad(JSON.parse(process.argv[2]!));
const { checkSeed } = await import('./check-seed.ts');
await checkSeed(SEED, 15).catch((thrown: Error) => {
  console.log(thrown.message);
  process.exitCode = 1;
});
