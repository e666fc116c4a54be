// Preloaded into a program to shift its wall clock by the milliseconds in this module's URL, as in `clock.mjs?-1000`.
const offset = Number(new URL(import.meta.url).search.slice(1));
const now = Date.now;
Date.now = () => now() + offset;
