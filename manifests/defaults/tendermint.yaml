# Default configuration of Tendermint.
schemaVersion: 1
kind: mechanism-defaults
mechanism: tendermint
config:
  timeoutProposeMs: 1000 # time to wait for a proposal; grows by the delta with each round
  timeoutProposeDeltaMs: 500
  timeoutVoteMs: 500 # time to wait for late prevotes and precommits
  timeoutVoteDeltaMs: 250
  timeoutMaxMs: 60000 # cap on all timeouts, so that a halted cluster resumes promptly
  timeoutCommitMs: 0 # pause after each block
  heartbeatMs: 2000 # lets idle nodes detect that they are behind
  maxValueBytes: 1048576 # 1 MiB
  maxBlockBytes: 2097152 # 2 MiB
  maxPending: 4096
  ticketTimeoutMs: 30000 # request timeout; the outcome is unknown after it expires
  validatorPeriod: 64 # heights between validator set changes, which remove proven misbehaving validators
  precisionMs: 500 # clock precision for proposer-based timestamps, if hosts provide the time
  messageDelayMs: 15000
