// Preloaded into a node, because Linux has no per-process wall clock. SIGUSR2 toggles a one-hour forward offset.
const now = Date.now;
let ahead = 0;
Date.now = () => now() + ahead;
process.on('SIGUSR2', () => void (ahead = 3_600_000 - ahead));
