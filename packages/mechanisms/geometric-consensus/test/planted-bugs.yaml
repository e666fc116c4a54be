- id: hull-of-all-values
  file: src/contraction.ts
  anchor: const middle = safeMidpoint(points, f, round % dimension);
  replacement: const middle = safeMidpoint(points, 0, round % dimension);
  story: >-
    The next value comes from the hull of all values instead of the safe area, so one Byzantine value can pull the
    outputs out of the honest hull.
  run: { nodes: 5, config: { dimension: 2, validity: hull, maxRounds: 40 }, attackers: [equivocating] }

- id: trims-nothing
  file: src/contraction.ts
  anchor: return Math.floor((sorted[f]! + sorted[sorted.length - 1 - f]!) / 2);
  replacement: return Math.floor((sorted[0]! + sorted[sorted.length - 1]!) / 2);
  story: >-
    The midpoint is taken without trimming, as in fault-free agreement.

- id: trims-one-end
  file: src/contraction.ts
  anchor: return Math.floor((sorted[f]! + sorted[sorted.length - 1 - f]!) / 2);
  replacement: return Math.floor((sorted[f]! + sorted[sorted.length - 1]!) / 2);
  story: >-
    Only the lowest values are trimmed, so a high Byzantine value moves all outputs.

- id: no-witnesses
  file: src/vector-agreement.ts
  anchor: if (this.#values.count(round) < this.#quorum || this.#values.witnesses(round) < this.#quorum) return false;
  replacement: if (this.#values.count(round) < this.#quorum) return false;
  story: >-
    Members advance with any n - f values, without witnesses (Abraham, Amit and Dolev 2004). Two may share only n - 2f
    values, and their safe areas may be disjoint.

- id: reports-before-a-quorum
  file: src/vector-agreement.ts
  anchor: if (this.#reported.has(round) || this.#values.count(round) < this.#quorum || !this.#values.live(round)) return;
  replacement: if (this.#reported.has(round) || this.#values.count(round) < 1 || !this.#values.live(round)) return;
  story: >-
    A member reports after its first value. Such reports are rejected, so no member gets n - f witnesses.

- id: done-members-stop-witnessing
  file: src/vector-agreement.ts
  anchor: if (this.#reported.has(round) || this.#values.count(round) < this.#quorum || !this.#values.live(round)) return;
  replacement: if (this.#over || this.#reported.has(round) || this.#values.count(round) < this.#quorum || !this.#values.live(round)) return;
  story: >-
    A member stops reporting once it has its output, so members that need more rounds wait forever.

- id: closeness-in-one-coordinate
  file: src/contraction.ts
  anchor: for (let axis = 0; axis < points[0]!.length; axis++) {
  replacement: for (let axis = 0; axis < 1; axis++) {
  story: >-
    Convergence is checked only in the first coordinate, so members stop while they are apart in the others.
  run: { nodes: 4, config: { dimension: 3, validity: box } }

- id: joins-again-after-a-restart
  file: src/vector-agreement.ts
  anchor: this.#own.push(value.point);
  replacement: ""
  story: >-
    A restarted member forgets that it has joined and broadcasts another value in the same slot.

- id: last-reading-is-forgotten
  file: ../../sdk/consensus-kit/src/agreements/readings.ts
  anchor: "this.#latest = oldest.bytes;"
  replacement: "this.#latest ??= oldest.bytes;"
  story: >-
    A new reading is ignored, so the member's first value is used in every agreement.

- id: rounds-from-own-value
  file: src/vector-agreement.ts
  anchor: const sweeps = sweepsFor(nextExtent(points, n, f), grid.closeness);
  replacement: const sweeps = sweepsFor(nextExtent([this.#own[round]!], 1, 0), grid.closeness);
  story: >-
    The number of rounds is computed from the member's own value instead of the range of all values.

- id: range-bound-ignores-missing-values
  file: src/contraction.ts
  anchor: const trim = f - (n - points.length);
  replacement: const trim = f;
  story: >-
    The bound on the range ignores that other members may have values that this one is missing, so members stop too
    early.

- id: accepts-any-number
  file: src/grid.ts
  anchor: "return point.every((value) => Math.abs(value) <= this.limit) ? point : null;"
  replacement: "return point.map((value) => (Math.abs(value) <= this.limit ? value : this.limit));"
  story: >-
    A reading that is out of bounds or not finite is clamped instead of rejected.

- id: output-is-the-reading
  file: src/vector-agreement.ts
  anchor: "if (final) this.#decide(point);"
  replacement: "if (final) this.#decide(this.#own[0]!);"
  story: >-
    A member outputs its own input.

- id: delivers-on-first-ready
  file: ../../sdk/consensus-kit/src/broadcast/reliable-broadcast.ts
  anchor: if (state.delivered === null && readies > 2 * f) {
  replacement: if (state.delivered === null && readies > 0) {
  story: >-
    A value is delivered on the first "ready", which a Byzantine member can send to only some members.
  run: { nodes: 4, attackers: [mutating] }

- id: ready-on-too-few-echoes
  file: ../../sdk/consensus-kit/src/broadcast/reliable-broadcast.ts
  anchor: if (!state.saidReady && (2 * echoes > n + f || readies > f)) {
  replacement: if (!state.saidReady && (echoes > f || readies > f)) {
  story: >-
    f + 1 echoes trigger "ready", so two values of an equivocating member can both be delivered.
  run: { nodes: 4, attackers: [equivocating] }

- id: statement-sent-before-durable
  file: ../../sdk/consensus-kit/src/agreements/outbox.ts
  anchor: "for (const bytes of messages) fx.send('all', bytes, { after: token });"
  replacement: "for (const bytes of messages) fx.send('all', bytes);"
  story: >-
    Statements are sent before they are durable, so a member can equivocate after a crash.
  run: { nodes: 4, config: { dimension: 1, maxRounds: 16 }, faults: { power-cut: 6, crash: 4, slow-disk: 3, partition-symmetric: 3, loss: 0.05 } }

- id: never-joins-without-new-reading
  file: ../../sdk/consensus-kit/src/agreements/series.ts
  anchor: const isDue = (current?.begun === true || this.#needsRefresh) && this.#now >= this.#pauseUntil;
  replacement: const isDue = false;
  story: >-
    A member without a new reading does not join, so an agreement that only one client requests never ends.

- id: waits-for-discarded-agreement
  file: ../../sdk/consensus-kit/src/agreements/series.ts
  anchor: window.last = provenLast - 1;
  replacement: if (window.last >= 0) return;
  story: >-
    A lagging member waits forever for an agreement that all others have discarded.

- id: any-report-is-a-witness
  file: src/round-values.ts
  anchor: "return [...(this.#reports.get(round)?.values() ?? [])].filter((members) => (members & ~have) === 0).length;"
  replacement: "return have === 0 ? 0 : (this.#reports.get(round)?.size ?? 0);"
  story: >-
    A report counts as a witness before its values have been delivered locally.
  run: { nodes: 4, config: { dimension: 1, maxRounds: 16 }, faults: { reorder: 0.3, delay: 0.1, loss: 0.1 } }

- id: rounds-by-more-than-half-a-unit
  file: src/contraction.ts
  anchor: return Math.floor((sorted[f]! + sorted[sorted.length - 1 - f]!) / 2);
  replacement: return Math.floor((sorted[f]! + sorted[sorted.length - 1 - f]!) / 2) + 3;
  story: >-
    The midpoint is rounded in one direction by more than half a unit, so values drift slightly in every round.
  run: { faults: none }

- id: minimum-instead-of-midpoint
  file: src/contraction.ts
  anchor: return Math.floor((sorted[f]! + sorted[sorted.length - 1 - f]!) / 2);
  replacement: return sorted[f]!;
  story: >-
    The minimum is used instead of the midpoint. It is valid, but the range need not shrink.
  run: { nodes: 4, config: { dimension: 1, maxRounds: 16 } }
