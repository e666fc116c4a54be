# Mutations that the tests must detect. See test/planted-bugs/README.md.
- id: alive-within-the-same-incarnation
  file: src/membership/swim-view.ts
  anchor: if (claim.incarnation !== entry.incarnation) return claim.incarnation > entry.incarnation;
  replacement: if (claim.incarnation !== entry.incarnation || claim.health === 'alive') return claim.incarnation >= entry.incarnation;
  story: >-
    SWIM, section 4.2. A delayed "alive" claim cancels a suspicion or revives a dead member. Only a higher incarnation
    may do that.
- id: stale-incarnation-overwrites
  file: src/membership/swim-view.ts
  anchor: if (claim.incarnation !== entry.incarnation) return claim.incarnation > entry.incarnation;
  replacement: if (claim.incarnation !== entry.incarnation) return true;
  story: >-
    A push-pull merge accepts any incarnation, so the stale view of a returning peer overwrites the local one.
- id: refuted-without-a-higher-incarnation
  file: src/membership/swim-view.ts
  anchor: this.startIncarnation(incarnation + 1);
  replacement: this.startIncarnation(own);
  story: >-
    A refutation keeps the old incarnation, in which "suspect" overrides "alive". A live member is declared dead.
- id: restart-reuses-incarnation
  file: src/gossip.ts
  anchor: node.membership.startIncarnation(restored.incarnation + 1);
  replacement: node.membership.startIncarnation(restored.incarnation);
  story: >-
    memberlist#345. A member restarts with its old incarnation, so "suspect" and "dead" claims about the previous run
    still apply.
- id: refutation-not-on-disk
  file: src/gossip.ts
  anchor: if (this.membership.merge(now, message.claims)) this.replica.disk.incarnation(this.membership.view.ownIncarnation);
  replacement: this.membership.merge(now, message.claims);
  story: >-
    The raised incarnation is not persisted. After a crash, the member restarts below the incarnation that peers know,
    and is ignored.
- id: failed-probe-raises-no-suspicion
  file: src/membership/prober.ts
  anchor: "actions.push({ kind: 'suspect', target: current.target });"
  replacement: ""
  story: >-
    An unanswered probe raises no suspicion, so a crashed member stays alive in every view.
- id: drops-suspicion-confirmations
  file: src/membership/swim-view.ts
  anchor: "this.#set(claim.member, { ...entry, accusers: [...entry.accusers, claim.accuser] });"
  replacement: ""
  story: >-
    Lifeguard. Independent confirmations are dropped, so every crash takes the maximum suspicion timeout to be declared.
- id: suspicion-never-expires
  file: src/membership/swim-view.ts
  anchor: if (entry.health !== 'suspect' || now < this.#deadlineOf(entry)) continue;
  replacement: if (entry.health !== 'suspect' || now < entry.since + 1e12) continue;
  story: >-
    Suspicions never expire, so a crashed member is never declared dead.
- id: own-failed-probe-counts-nothing
  file: src/membership/membership.ts
  anchor: if (health === 'dead' || health === 'left') return;
  replacement: if (health !== 'alive') return;
  story: >-
    A failed probe of a member that is already suspected does not count as a confirmation (compare memberlist's
    suspectNode).
- id: peers-raise-incarnation
  file: src/membership/swim-view.ts
  anchor: this.#suspects += Number(entry.health === 'suspect')
  replacement: |-
    if (entry.incarnation > this.incarnationOf(member) && member !== this.#self) entry = { ...entry, incarnation: entry.incarnation + 1 };
        this.#suspects += Number(entry.health === 'suspect')
  story: >-
    Peers increment a member's incarnation, so its next refutation is older than their view of it.
- id: seen-forgotten-too-early
  file: src/store/rumour-store.ts
  anchor: return counter <= this.#frontier[origin]! || this.#kept[origin]!.has(counter);
  replacement: return this.#kept[origin]!.has(counter);
  story: >-
    Pruning a rumour also forgets that it was seen, like a seen cache with too short a TTL. A late duplicate is
    delivered again.
  run: { nodes: 3, config: { history: 0, maxUnstableRumours: 16 }, faults: { reorder: 0.2, duplicate: 0.2, delay: 3 } }
- id: prunes-unstable-rumour
  file: src/store/rumour-store.ts
  anchor: const floor = Math.min(released, delivered[origin]!, retention.historyStart(origin));
  replacement: const floor = Math.min(this.#frontier[origin]!, delivered[origin]!, retention.historyStart(origin));
  story: >-
    A rumour is pruned before it is stable, so a member that missed the push can never get it.
  run: { nodes: 3, config: { history: 0 } }
- id: frontier-jumps-over-holes
  file: src/store/rumour-store.ts
  anchor: if (rumour.counter === this.#frontier[rumour.origin]! + 1) this.#advance(rumour.origin);
  replacement: |-
    this.#frontier = raised(this.#frontier, rumour.origin, rumour.counter - 1);
    this.#advance(rumour.origin);
  story: >-
    The frontier skips gaps, so the missing rumours are never requested.
- id: clock-not-on-disk
  file: src/replica.ts
  anchor: if (this.#clockMoved) this.disk.clock(this.store.frontier, this.#delivered.vector);
  replacement: ""
  story: >-
    The local counter is lost in a crash and reused, so peers discard a new rumour as a duplicate.
- id: acknowledged-before-disk
  file: ../../sdk/consensus-kit/src/convergence/stable-output.ts
  anchor: if (this.#lastToken <= this.#effects.durable) this.#release(rest);
  replacement: if (this.#lastToken <= this.#effects.durable || rest.answers.length > 0) this.#release(rest);
  story: >-
    The client gets "committed" before the write is durable, so a power loss loses an acknowledged rumour.
- id: unbounded-mesh-degree
  file: src/overlay/mesh.ts
  anchor: peerInfo.score(peer) < 0 || this.#links.length >= this.#limits.high
  replacement: peerInfo.score(peer) < 0
  story: >-
    Every GRAFT is accepted, so popular members relay for the whole cluster (see lodestar#5420).
  run: { nodes: 7 }
- id: request-outstanding-after-arrival
  file: src/overlay/lazy-push.ts
  anchor: this.#promises.delete(idOf(origin, counter));
  replacement: ""
  story: >-
    A request stays outstanding after its rumour has arrived, so correct relays are penalized for broken promises.
  run: { nodes: 5 }
- id: clone-shares-windows
  file: src/overlay/lazy-push.ts
  anchor: copy.#windows = this.#windows.map((window) => [...window]);
  replacement: copy.#windows = this.#windows;
  story: >-
    A clone shares mutable state with its original, which invalidates state exploration.
  run: { check: clone }
- id: forged-by-a-relay
  file: ../../sdk/consensus-kit/src/authorship.ts
  anchor: "isGenuine: verdict.valid };"
  replacement: "isGenuine: true };"
  story: >-
    The result of signature verification is ignored, so a relay can forge rumours.
  run: { nodes: 4, config: { authentication: signatures }, attackers: [impersonating], seal: false }
- id: probe-awaits-departed-member
  file: src/membership/prober.ts
  anchor: 'if (known.hasLeft(current.target)) this.#current = null;'
  replacement: 'if (known.hasLeft(current.target)) void 0;'
  story: >-
    When the probed member leaves, the probe's deadline stays in the past, so the prober busy-loops until its next
    probe.
  run: { diskLatency: [20000, 300000], faults: { crash: 30, power-cut: 10, loss: 0.05 }, recoverWithin: 100000000 }
