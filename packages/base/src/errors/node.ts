import type { ErrorTable } from './entry.ts';
import { REPLACE_NODE } from './host.ts';

/** HS-205x to HS-209x: the room host, where it runs a node of a cluster and moves it from epoch to epoch. */
export const NODE_ERRORS = {
  'HS-2050': {
    title: 'Epoch cannot be read',
    cause: 'A file in the data folder, or an answer of a peer, should describe an epoch of the cluster and does not.',
    hint: `Look whether all members run releases that belong together. If a file of this node is damaged, keep it stopped and ${REPLACE_NODE}.`,
    exit: 65,
    http: 500,
  },
  'HS-2051': {
    title: 'Data folder belongs to another node',
    cause:
      'The data folder was written by a node with another name, of another cluster, or with another state machine.',
    hint: 'Correct data_dir: a node goes on in the folder that it wrote itself.',
    exit: 78,
    http: 500,
  },
  'HS-2052': {
    title: 'Node is no member of the cluster',
    cause: 'The members of the cluster do not include this node.',
    hint: 'Add it to the peers of the configuration before the cluster forms; a running cluster takes it in with hypersync members add.',
    exit: 78,
    http: 409,
  },
  'HS-2053': {
    title: 'Migration is not possible',
    cause: 'What was checked before anything changed says that the cluster cannot go on with the wanted mechanism.',
    hint: 'The message names what is in the way. The cluster goes on as before.',
    exit: 78,
    http: 409,
  },
  'HS-2054': {
    title: 'The migration was overtaken',
    cause:
      'The epoch of the cluster is ending already; of two migrations at once one wins. Or clients wrote more meanwhile than the next mechanism can hold, and the cluster went on as it was.',
    hint: 'Run hypersync migrate status, and start the next one when it is complete; hypersync migrate plan says whether the state fits.',
    exit: 75,
    http: 409,
  },
  'HS-2055': {
    title: 'Migration needs consent',
    cause:
      'The wanted mechanism promises less than the present one, or cannot hold all of its state; or a member that was convicted would be taken in again.',
    hint: 'Read what would be lost in the message; to go on, repeat the command with --allow-weaker.',
    exit: 78,
    http: 409,
  },
  'HS-2056': {
    title: 'Member cannot sign',
    cause: 'The mechanism signs its messages, and a member has no public key, or one that is not of its signing key.',
    hint: 'hypersync certs writes a signing key for every node and a public_key for every peer of its configuration.',
    exit: 78,
    http: 409,
  },
  'HS-2057': {
    title: 'Migration was given up',
    cause: 'Somebody ran hypersync migrate cancel while the members were still being asked.',
    hint: 'Nothing has changed. Start it again when it is wanted.',
    exit: 75,
    http: 409,
  },
  'HS-2058': {
    title: 'Write may have taken effect',
    cause:
      'The node or the connection was lost before the answer, and the mechanism cannot tell a repetition from a second write: only one order of all operations can.',
    hint: 'Read the key. Write again only if it does not hold the value, or if writing it twice does no harm.',
    exit: 83,
    http: 503,
  },
  'HS-2059': {
    title: 'Node sees no quorum',
    cause:
      'The node that was asked hears too few of the others to decide anything. It may be cut off while they go on, or was removed meanwhile. What it was given may still take effect.',
    hint: 'Ask another node; clients that know several do so by themselves. If all say this, start members that are down: hypersync status shows them.',
    exit: 83,
    http: 503,
  },
  'HS-2060': {
    title: 'State is full',
    cause:
      'With this write the state would come near the size that can still be given to a member that is behind. It did not take effect.',
    hint: 'Delete keys, or write smaller values over them. For raft and paxos a migration to a larger maxSnapshotBytes makes room, too.',
    exit: 73,
    http: 507,
  },
} as const satisfies ErrorTable;
