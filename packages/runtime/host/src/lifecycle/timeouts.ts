/**
 * @file Every duration of the lifecycle, in ms. A duration bounds how long a node waits for something. Safety depends
 * on the durations in only two cases. The times for asking and listening keep a node without a cluster file from
 * founding a second cluster. The time for asking also keeps restarted members from serving after the cluster has left
 * them out.
 */
import { invariant } from '@hypersync/base';

/** The interval of the runner's `tick` events, and so the precision of all other durations. */
export const TICK_MS = 250;
/** An unchanged report is repeated, because the transport may drop it. Voters of a large cluster wait longer. */
export const REPEAT_MS = 1_000;
/** The least interval between two announcements to a peer that keeps sending messages of another epoch. */
export const ANNOUNCE_MS = 100;

/** How long a founder or a restarted member waits for a peer that neither answers nor refuses the connection. */
export const ASK_MS = 3_000;
/** Replaces `ASK_MS` for a restarted member that needs no quorum, because its clients expect it to serve offline. */
export const BRIEF_ASK_MS = 1_000;
/**
 * How long a founder listens for members that its configuration lacks. This time is slightly longer than the longest
 * delay between a member's attempts to connect.
 */
export const LISTEN_MS = 6_000;
/**
 * Replaces `LISTEN_MS` where a first start is likely. It is long enough for a member that was added later, because such
 * a member retries sooner.
 */
export const BRIEF_LISTEN_MS = 1_500;
/** A founder starts a ballot after this long without progress, multiplied by its rank among the connected founders. */
export const BALLOT_MS = 1_000;
/** How long a request waits for founders that have just met. */
export const FOUNDING_MS = 3_000;

/** How long a member gets to finish its epoch by itself, before it downloads the genesis of a later one. */
export const GRACE_MS = 1_000;
/** The delay before a genesis that the node could not use is downloaded again. It doubles with each attempt. */
export const FIRST_RETRY_MS = 5_000;
export const MAX_RETRY_MS = 600_000;
/** How long a refused member waits before it judges the refusals. A peer that is starting briefly refuses everyone. */
export const REFUSAL_MS = 10_000;

/** How long a change waits for a member that is switching epochs. */
export const SWITCH_MS = 5_000;
/** How long writes in flight may delay a continued epoch. Later ones fail with an unknown outcome. */
export const DRAIN_MS = 5_000;
/** How long a change waits for new members to serve, before it reports that they do not yet. */
export const NEWCOMER_MS = 10_000;

/** How long members may take to enter a scheduled epoch, before a node reports that they are not ready. */
export const EPOCH_ENTRY_MS = 15_000;
/** How long members may take to become ready after they have entered a scheduled epoch. */
export const EPOCH_READY_MS = 3_000;

/** The least pause after a failed ballot on how an epoch continues. */
export const OUTBID_MS = 50;
/** How long a proposer waits for the others to hear the decision. Members that miss the decision fetch the genesis. */
export const LEARN_MS = 1_000;
/** If a proposer is silent for this long, a member takes over and finishes its proposal. */
export const TAKE_OVER_MS = 10_000;

/** The interval at which a member repeats its vote on a sealed epoch. */
export const SEAL_VOTE_MS = 100;
/**
 * How long the first round of the vote on a sealed epoch may take once a quorum has reached it. Each later round gets
 * this much more.
 */
export const ROUND_MS = 2_000;
/** How long a round lasts that cannot succeed, so that a faulty member cannot keep the others' disks busy. */
export const FUTILE_ROUND_MS = 50;
/** How long a final state stays in memory after a peer has fetched a part of it. */
export const FINAL_STATE_MS = 30_000;

/** A member repeats its request to readmit a peer, because a change of leader may have dropped it. */
export const READMIT_MS = 2_000;
/**
 * How long members wait before they support a request to rejoin. A process that still runs with the former storage ID
 * reconnects in that time.
 */
export const SETTLE_MS = 1_500;
/** A member may rejoin `REJOIN_BURST` times in a row, and then at this interval, which limits new epochs. */
export const REJOIN_INTERVAL_MS = 60_000;
export const REJOIN_BURST = 3;
/** How long a second process under a member's name counts as running after the last sign of it. */
export const DUPLICATE_MS = 30_000;

/** A problem is logged once it has lasted this long, so that a normal start prints no recovery steps. */
export const STEADY_MS = 4_000;
/** An alarm is logged again if it has been absent for this long. */
export const REALARM_MS = 60_000;

invariant(TICK_MS < Math.min(REPEAT_MS, BALLOT_MS, GRACE_MS), 'a tick is shorter than the durations that it measures');
invariant(REPEAT_MS < Math.min(ASK_MS, SETTLE_MS), 'a dropped report is repeated before its absence has an effect');
invariant(BRIEF_LISTEN_MS < LISTEN_MS && LISTEN_MS < DUPLICATE_MS, 'a duplicate reconnects before it is forgotten');
invariant(Math.max(ASK_MS, SETTLE_MS + GRACE_MS) < STEADY_MS, 'a normal founding or rejoin logs no problem');
invariant(GRACE_MS + FIRST_RETRY_MS < REFUSAL_MS, 'a member can catch up before it judges a refusal');
invariant(GRACE_MS < SWITCH_MS && SWITCH_MS < NEWCOMER_MS, 'a change outlasts the grace period of a slower member');
invariant(GRACE_MS < EPOCH_READY_MS && DRAIN_MS < EPOCH_ENTRY_MS, 'a normal epoch change is excused to its end');
invariant(LEARN_MS + DRAIN_MS < TAKE_OVER_MS, 'a member takes over only from a proposer that should have finished');
invariant(Math.max(FUTILE_ROUND_MS, SEAL_VOTE_MS) < ROUND_MS, 'a dropped vote is repeated within its round');
