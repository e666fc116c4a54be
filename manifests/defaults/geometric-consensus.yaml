# Default configuration of Geometric Consensus: agreement on points of the plane.
schemaVersion: 1
kind: mechanism-defaults
mechanism: geometric-consensus
config:
  dimension: 2 # at most 5
  epsilon: 0.001 # largest distance between outputs
  validity: auto # convex hull of the honest inputs if that keeps the fault tolerance, else their bounding box
  diameterBound: 1000 # each input coordinate must be within half this distance of zero
  maxRounds: 64
  retransmitMs: 50 # delay before a member requests missing messages
  heartbeatMs: 1000 # lets idle members detect that they are behind
