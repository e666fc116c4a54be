/** @file Prints the memory budget of its own process. */
import { memoryBudget } from '../src/memory-budget.ts';

process.stdout.write(JSON.stringify(memoryBudget()));
