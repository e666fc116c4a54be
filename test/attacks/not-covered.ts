/** Attacks that have no test, each with the reason. The suite counts and prints them. */
export const NOT_COVERED: readonly { readonly id: string; readonly reason: string }[] = [
  { id: 'T30', reason: 'a second, per-customer repository (Director) does not exist yet' },
  { id: 'T31', reason: 'manifests per customer come with the Director' },
  { id: 'L07', reason: 'seats need an online license service; licenses are files today' },
  { id: 'L08', reason: 'a cloned host is visible only to a service that counts seats' },
  {
    id: 'C02',
    reason: 'power cuts on a real disk need a block device that replays; test/crash replays them in memory',
  },
];
