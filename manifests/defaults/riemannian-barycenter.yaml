# Default configuration of Riemannian Barycenter: exact agreement on the median of points on the sphere, directions in space.
schemaVersion: 1
kind: mechanism-defaults
mechanism: riemannian-barycenter
config:
  manifold: sphere # or euclidean, rotations, spd, hyperbolic
  dimension: 2 # of the manifold; for spd the size of the matrices
  mode: agree # exact, tolerates under a third Byzantine members; "iterate" is plain Riemannian consensus and tolerates none
  centre: median
  ballRadius: 0.7 # inputs farther from the base point are rejected; below pi / 4 medians on the sphere are unique
  quantizationBits: 40 # fractional bits of the coordinates that members compare
  maxRounds: 200 # limit on steps towards the centre, and on rounds in "iterate" mode
  epsilon: 0.000001 # in "iterate" mode, the largest distance between outputs
  deltaMs: 50 # upper bound on message delay once the network is stable
  retransmitMs: 50
  heartbeatMs: 1000
