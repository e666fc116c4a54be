- id: no-ball-check
  file: src/ball.ts
  anchor: "return projected !== null && manifold.distance(manifold.base, projected) <= this.#reach ? projected : null;"
  replacement: "return projected;"
  story: >-
    Readings outside the ball of uniqueness are accepted. Antipodal readings have no unique centre.

- id: mean-instead-of-median
  file: src/set-agreement.ts
  anchor: "centreOf(ball.manifold, points, centre)"
  replacement: "centreOf(ball.manifold, points, { ...centre, kind: 'mean' })"
  story: >-
    The mean is computed although the median is configured, so one Byzantine reading biases the output.

- id: step-twice-the-bound
  file: src/centre.ts
  anchor: |-
    const provable = lineSearch(scaledBy(downhill, (1 - slack / slope) / curvatureBound), cost, walk);
      if (search.kind !== 'median' || coinciding > 0) return provable;
      const newton = walk(newtonStep(velocities, downhill));
      return newton.cost < (provable?.cost ?? cost) ? newton : provable;
  replacement: "return walk(scaledBy(downhill, (2 * (1 - slack / slope)) / curvatureBound));"
  story: >-
    Steps are twice the proven size and the cost is not checked, so the search oscillates around the centre.

- id: angle-from-sine-alone
  file: src/manifolds/sphere.ts
  anchor: "if (length > 0) return scaledBy(along, angle(point, other) / length);"
  replacement: "if (length > 0) return scaledBy(along, atan2(length, Math.abs(innerProduct(point, other))) / length);"
  story: >-
    The angle is computed from its sine alone, so points more than a quarter turn away get too little weight.
  run: { nodes: 4, config: { centre: mean, ballRadius: 1.5 }, attackers: [equivocating] }

- id: median-search-stops-on-a-reading
  file: src/centre.ts
  anchor: "if (slope <= slack || curvatureBound === 0) return null;"
  replacement: "if (slack > 0 || curvatureBound === 0) return null;"
  story: >-
    A median search that lands on a reading stops there regardless of the gradient (the flaw in Weiszfeld's algorithm;
    Kuhn 1973).

- id: output-not-rounded
  file: src/ball.ts
  anchor: "return this.encode(point.map((value) => Math.round(value * this.#scale) / this.#scale + 0));"
  replacement: "return this.encode(point);"
  story: >-
    Outputs are not quantized, so comparisons depend on the last bits of the arithmetic.

- id: skips-set-agreement
  file: src/set-agreement.ts
  anchor: "if (decision === null || (decision === INCLUDE && reading === null)) return;"
  replacement: "if (this.#readings.filter((one) => one !== null).length < this.#committee.n - this.#committee.f) return;"
  story: >-
    Each member uses the first n - f readings that it receives, without agreeing on the set.

- id: excludes-readings-too-early
  file: src/set-agreement.ts
  anchor: "if (accepted >= n - f && present < n) this.#excludeAt ??= now + this.#config.delta;"
  replacement: "this.#excludeAt ??= now;"
  story: >-
    Readings are voted out before n - f are accepted, so Byzantine readings can form the majority of the core set.

- id: decides-unsupported-parity-bit
  file: src/binary-consensus.ts
  anchor: "if (exclusive === parity && this.#decision === null) {"
  replacement: "if (exclusive !== undefined && this.#decision === null) {"
  story: >-
    A member decides the round's parity bit whenever n - f members support one bit, even the other one.

- id: accepts-bit-with-one-estimate
  file: src/binary-consensus.ts
  anchor: "return ([0, 1] as const).filter((bit) => state.estimates[bit].size > 2 * this.#committee.f);"
  replacement: "return ([0, 1] as const).filter((bit) => state.estimates[bit].size > 0);"
  story: >-
    A bit with a single estimate is usable, so one Byzantine member can vote out correct readings.
  run: { nodes: 4, attackers: [mutating] }

- id: quorum-of-a-third
  file: src/binary-consensus.ts
  anchor: "const exclusive = ([0, 1] as const).find((bit) => count(usableAux, [bit]) >= n - f);"
  replacement: "const exclusive = ([0, 1] as const).find((bit) => count(usableAux, [bit]) > f);"
  story: >-
    f + 1 aux messages count as a quorum, so two members can keep different bits.
  run: { nodes: 4, config: { ballRadius: 0.001, quantizationBits: 8 }, faults: { delay: 0.2, reorder: 0.2 } }

- id: quorum-of-one
  file: src/set-agreement.ts
  anchor: "if (accepted >= n - f && present < n) this.#excludeAt ??= now + this.#config.delta;"
  replacement: "if (accepted > 0 && present < n) this.#excludeAt ??= now + this.#config.delta;"
  story: >-
    The wait for slow readings starts after the first accepted one, so the core set can have fewer than n - f readings.
  run: { nodes: 4, faults: { slow-link: 3, delay: 0.2, loss: 0.1 } }

- id: waits-for-the-coordinator
  file: src/binary-consensus.ts
  anchor: "if (!follows && !unanimous && now < timeoutAt!) return;"
  replacement: "if (!follows && !unanimous) return;"
  story: >-
    There is no timeout, so a silent coordinator blocks the agreement.

- id: leaves-after-deciding
  file: src/binary-consensus.ts
  anchor: "this.#lastRound = this.#round + 2;"
  replacement: "this.#lastRound = this.#round;"
  story: >-
    A member stops sending once it has decided, so the others wait forever for its estimates.
  run: { nodes: 4, attackers: [equivocating], faults: { delay: 0.3, reorder: 0.3, slow-link: 2 } }

- id: estimates-are-not-passed-on
  file: src/binary-consensus.ts
  anchor: "if (state.estimates[bit].size > this.#committee.f) this.#sendEstimate(round, bit);"
  replacement: ""
  story: >-
    The binary-value broadcast does not echo, so a split vote gives neither bit enough support.

- id: delivers-on-first-ready
  file: ../../sdk/consensus-kit/src/broadcast/reliable-broadcast.ts
  anchor: "if (state.delivered === null && readies > 2 * f) {"
  replacement: "if (state.delivered === null && readies > 0) {"
  story: >-
    A reading is delivered on the first "ready", which a Byzantine member can send to only some members.
  run: { nodes: 4, config: { ballRadius: 0.001, quantizationBits: 8 }, attackers: [mutating] }

- id: statement-sent-before-durable
  file: ../../sdk/consensus-kit/src/agreements/outbox.ts
  anchor: "for (const bytes of messages) fx.send('all', bytes, { after: token });"
  replacement: "for (const bytes of messages) fx.send('all', bytes);"
  story: >-
    Statements are sent before they are durable, so a member can equivocate after a crash.
  run: { nodes: 4, attackers: [equivocating], faults: { power-cut: 6, crash: 4, slow-disk: 3, loss: 0.05 } }

- id: origin-instead-of-the-last-reading
  file: src/index.ts
  anchor: "ball.encode(point);"
  replacement: "ball.encode(ball.manifold.base);"
  story: >-
    A new reading is ignored, and the base point is used instead.
