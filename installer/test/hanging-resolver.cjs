// Preloaded into a process, this makes every lookup keep the process alive and never answer, as a silent server does.
require('node:dns').lookup = () => void setTimeout(() => {}, 600_000);
